/**
 * Jobs on one member, under random faults.
 * @module
 */
import { expect, test } from "vitest";
import { SEED, sized } from "../../../../../../scripts/gate.mjs";
import { runCampaign } from "../../../../../simulator/src/campaign/program-campaign.ts";
import type { Trial } from "../../../../../simulator/src/campaign/trial.ts";
import type { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

test("whatever happens, one member runs the job in the end, and no token is used twice", async () => {
  const trial = (): Trial => {
    const running = new Map<string, number>();
    const tokens = new Set<number>();
    const reused: number[] = [];
    const isLive = (cluster: VirtualCluster): boolean => {
      const names = new Set(cluster.nodes.map(({ name }) => name));
      return [...running.keys()].filter((name) => names.has(name)).length === 1;
    };
    return {
      options: { preset: "local" },
      program: (node) => {
        running.delete(node.name);
        node.single("job", async ({ signal, token }) => {
          if (tokens.has(token)) reused.push(token);
          tokens.add(token);
          running.set(node.name, token);
          await new Promise((resolve) => signal.addEventListener("abort", resolve));
          if (running.get(node.name) === token) running.delete(node.name);
        });
      },
      check: async (cluster) => {
        await cluster.until(() => isLive(cluster));
        await cluster.sleep("20s");
        if (!isLive(cluster)) throw new Error(`runs at ${[...running.keys()].join()}`);
        expect(reused).toEqual([]);
      },
    };
  };
  const seeds = sized(10, 40);
  const report = await runCampaign(trial, { seeds, firstSeed: SEED });
  expect(report.seeds).toBe(seeds);
});

/**
 * A counter on whole nodes, with so many killed processes that it compacts their sums. A day takes
 * 20 seconds here.
 * @module
 */
import { expect, test } from "vitest";
import { hasTurn } from "../../../../../../scripts/gate.mjs";
import { MAX_KEPT_SUMS } from "../../../gossip/maps/protocol/counter/compacting-counter.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const OPTIONS = {
  preset: "local",
  seeds: ["keeper"],
  maps: { forgetAfterMs: 20_000, snapshots: "data" },
} as const;

function snapshotBytes(cluster: VirtualCluster, name: string): number {
  return Math.max(...Array.from(cluster.disk(name).copy().values(), ({ length }) => length));
}

// It takes a minute and a half, and fewer processes would not be compacted.
test.runIf(hasTurn(2))(
  "1,800 killed processes leave little behind, and those that were away count once",
  async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    const troubles: string[] = [];
    let total = 0;
    const add = (
      node: HearsayNode,
      amount: number,
      copies: number | "all" = 1,
    ): Promise<unknown> => {
      total += amount;
      return node.counter("hits").add(amount, { copies });
    };
    const open = (node: HearsayNode): void => {
      node.on("trouble", ({ error }) => {
        if ((error as { code?: unknown }).code === "ERR_SEPARATED") troubles.push(node.name);
      });
      node.counter("hits");
    };
    const redeploy = async (times: number): Promise<void> => {
      for (let i = 0; i < times; i++) {
        const node = await cluster.restart("busy");
        await node.counter("hits").ready();
        await add(node, 1);
        await cluster.sleep(200);
      }
    };
    const scenario = async (): Promise<void> => {
      await cluster.form(["keeper", "busy", "away", "off"], OPTIONS, open);
      for (const node of cluster.nodes) await add(node, 10_000);
      await cluster.sleep("10s");
      await cluster.kill("off");
      await add(cluster.node("away"), 300);
      cluster.partition(["away"], ["keeper", "busy"]);
      await add(cluster.node("away"), 500_000, 0);
      await redeploy(MAX_KEPT_SUMS);
      const uncompacted = snapshotBytes(cluster, "keeper");
      await redeploy(1800 - MAX_KEPT_SUMS);
      expect(snapshotBytes(cluster, "keeper")).toBeLessThan(1.5 * uncompacted);

      await add(cluster.node("keeper"), -3);
      cluster.repair();
      await cluster.restart("off");
      await cluster.node("away").join([cluster.node("keeper").address]);
      await cluster.sleep("30s");

      // Its first sum is older than the total.
      await cluster.kill("busy");
      cluster.stepClock("busy", "-2000h");
      const late = await cluster.restart("busy");
      await Promise.all([add(late, 7), add(late, 8, "all")]);
      await cluster.sleep("5s");
    };
    await cluster.run(scenario, { within: "2h" });
    expect(cluster.nodes.map((node) => node.counter("hits").value)).toEqual(Array(4).fill(total));
    expect(troubles.toSorted()).toEqual(["away", "off"]);
  },
);

/** The design of docs/recipes/tenants.md: 10,000 tenants in 128 jobs that rebalance. */
import { expect, onTestFinished, test } from "vitest";
import { seeds, sized } from "../../../../../../scripts/gate.mjs";
import type { SingleFunction } from "../../../entry/index.ts";
import { VirtualDeployment } from "../../../../../simulator/src/deployments/virtual-deployment.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

const [TENANTS, SHARDS, STEP_MS] = [10_000, 128, 400];
const CASES = sized(["a database"], ["a database", "listed-majority"]).flatMap((mode) =>
  seeds(1, 5).map((seed) => ({ mode, seed })),
);

test.for(CASES)(
  "no tenant is worked on twice at once in a deployment or after the loss of a host: $mode (seed $seed)",
  async ({ mode, seed }) => {
    const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.3, 2] } });
    onTestFinished(() => cluster.close());
    const database = mode === "a database" ? new VirtualDatabase(cluster) : undefined;
    const options = { ring: "tenants", rebalance: true };
    const policy = database ? {} : ({ policy: "listed-majority" } as const);
    /** The latest step of each shard. Steps of one shard never overlap, so those of a tenant cannot. */
    const steps = new Map<number, { endsAt: number; token: number }>();
    const running = new Map<{ endsAt: number }, string>();
    const faults: string[] = [];
    let longestWaitMs = 0;

    const app = new VirtualDeployment(
      cluster,
      async (node, platform) => {
        node.on("trouble", () => {});
        for (let shard = 0; shard < SHARDS; shard++) {
          const work: SingleFunction = async ({ signal, token }) => {
            for (
              let id = shard;
              !signal.aborted;
              id = id + SHARDS < TENANTS ? id + SHARDS : shard
            ) {
              const last = steps.get(shard) ?? { endsAt: cluster.now(), token };
              const step = { endsAt: Infinity, token };
              if (last.endsAt > cluster.now()) faults.push(`overlap at tenant ${id}`);
              if (last.token > token) faults.push(`smaller token at tenant ${id}`);
              longestWaitMs = Math.max(longestWaitMs, cluster.now() - last.endsAt);
              steps.set(shard, step);
              running.set(step, node.name);
              await platform.sleep(STEP_MS);
              running.delete(step);
              step.endsAt = cluster.now();
            }
          };
          node.single(`tenants:${shard}`, work, { ...options, ...policy });
        }
        await node.ready();
      },
      { node: database ? { database } : {} },
    );

    const loseHost = async (): Promise<void> => {
      const { name } = app.nodes[0]!;
      cluster.links.isolate([name]);
      await cluster.kill(name);
      for (const [step, worker] of running) if (worker === name) step.endsAt = cluster.now();
    };
    const check = async (event: () => Promise<void>, limitMs: number): Promise<void> => {
      longestWaitMs = 0;
      await event();
      await cluster.sleep(limitMs + 1000);
      const counts = app.nodes.map((node) => node.stats().jobs.running);
      expect([faults, counts.reduce((a, b) => a + b)]).toEqual([[], SHARDS]);
      expect(longestWaitMs).toBeLessThan(limitMs);
      expect(Math.max(...counts)).toBeLessThan(2 * Math.min(...counts));
    };
    await cluster.run(async () => {
      await app.scale(3);
      await cluster.until(() => steps.size === SHARDS);
      await cluster.sleep("3s");
      await check(() => app.roll(), 1000);
      await check(loseHost, 7000);
    });
  },
);

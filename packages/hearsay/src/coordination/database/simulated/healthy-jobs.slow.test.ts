/** With a database, a fault of one instance aborts no job of the other instances. */
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

/** Three instances that share twelve jobs. `aborts` has the instance of each aborted run. */
async function start(seed: number) {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.3, 2] } });
  onTestFinished(() => cluster.close());
  const database = new VirtualDatabase(cluster);
  const aborts: { name: string; why: unknown }[] = [];
  const nodes = await cluster.run(() =>
    cluster.form(["a", "b", "c"], { database }, (node) => {
      node.on("trouble", () => {});
      for (let i = 0; i < 12; i++) {
        node.single(
          `job ${i}`,
          async ({ signal }) => {
            await once(signal, "abort");
            aborts.push({ name: node.name, why: signal.reason.received });
          },
          { ring: "jobs", rebalance: true },
        );
      }
    }),
  );
  // The offset moves the fault through the interval between two heartbeats.
  await cluster.sleep(8000 + ((seed * 125) % 500));
  expect(nodes.map((node) => node.stats().jobs.running)).not.toContain(0);
  aborts.length = 0;
  return { cluster, database, nodes, aborts, leader: nodes[0].rings()[0]?.coordinator ?? "" };
}

test.for(seeds(4, 40))(
  "the loss of the leader's host aborts no job of another instance (seed %i)",
  async (seed) => {
    const { cluster, nodes, aborts, leader } = await start(seed);
    cluster.links.isolate([leader]);
    await cluster.kill(leader);
    await cluster.sleep("9s");
    expect(aborts.filter(({ name }) => name !== leader)).toEqual([]);
    const survivors = nodes.filter(({ name }) => name !== leader);
    expect(survivors.reduce((sum, node) => sum + node.stats().jobs.running, 0)).toBe(12);
  },
);

test.for(seeds(4, 40))(
  "a leader that closes while its renewal is in flight aborts no job of another instance (seed %i)",
  async (seed) => {
    const { cluster, database, aborts, leader } = await start(seed);
    database.delayMs = 350;
    await cluster.sleep("3s");
    await cluster.run(() => cluster.node(leader).close());
    await cluster.sleep("6s");
    expect(aborts.filter(({ why }) => why === "leaseEnded")).toEqual([]);
  },
);

test("a pause of 2.5 s aborts no job that rebalances", async () => {
  const { cluster, aborts } = await start(1);
  for (const name of "abc") {
    cluster.pause(name, 2500);
    await cluster.sleep("8s");
  }
  expect(aborts).toEqual([]);
});

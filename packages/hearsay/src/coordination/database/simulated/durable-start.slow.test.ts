import { expect, test } from "vitest";
import { VirtualCluster, VirtualDatabase } from "../../../../../simulator/src/index.ts";
import { simulate } from "../../../cluster/maps/api/test/durable-cluster.ts";

const DISK = { maps: { snapshots: "data", snapshotEveryMs: 3_600_000 } };

test("instances with empty disks start a new durable map together without a delay", () =>
  simulate(async ({ cluster, node, troubles }) => {
    const nodes = await Promise.all(Array.from({ length: 30 }, (_, i) => node(`n${i}`, DISK)));
    await cluster.sleep("10s");
    const maps = nodes.map((one) => one.map<number>("m", { durable: true }));
    const numbers = await Promise.all(maps.map((map) => map.add("n", 1, { timeoutMs: 1500 })));
    expect([new Set(numbers).size, troubles]).toEqual([30, []]);
  }));

test.for([1, 2, 3, 4, 5, 6])(
  "after a joint start, a sole survivor does not import the map again: seed %i",
  (seed) => {
    const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.3, 3] } });
    const database = new VirtualDatabase(cluster);
    database.delayMs = 2;
    const names = ["a", "b", "c"];
    const mapOf = (name: string) => cluster.node(name).map<number>("m", { durable: true });
    return cluster.run(async () => {
      for (const name of names) {
        await cluster.launch({ name, database, ...DISK }, (node) => {
          node.on("trouble", () => {});
          mapOf(name);
        });
      }
      await Promise.all(names.map((name) => mapOf(name).ready()));
      await mapOf("a").add("n", 1);
      await cluster.sleep("1m");
      for (const name of names) await cluster.kill(name);
      await cluster.restart("c");
      expect(await mapOf("c").add("n", 1, { timeoutMs: 5000 })).toBe(2);
    });
  },
);

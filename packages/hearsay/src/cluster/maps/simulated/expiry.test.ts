/** Keys live for their `ttlMs`, on both kinds of node. */
import { describe, expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

describe.for(["createNode", "createGossip"] as const)("%s", (kind) => {
  function create(cluster: VirtualCluster, name: string) {
    const options = { name, seeds: ["a"] };
    const node =
      kind === "createNode" ? cluster.createNode(options) : cluster.createGossip(options);
    if ("members" in node) node.on("trouble", () => {});
    else node.on("trouble", () => {});
    return { node, map: node.map("m"), set: "members" in node ? node.set("s") : undefined };
  }

  async function form(cluster: VirtualCluster, ...names: string[]) {
    const all = names.map((name) => create(cluster, name));
    for (const { node } of all) await node.start();
    await Promise.all(all.flatMap(({ map, set }) => [map.ready(), set?.ready()]));
    await cluster.sleep("5s");
    return all as [(typeof all)[0], (typeof all)[0], ...typeof all];
  }

  test("an expired key is gone for get, has, keys and size", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a, b] = await form(cluster, "a", "b");
      const read = () =>
        [a, b].map(({ map, set }) => [
          map.get("k"),
          map.has("k"),
          [...map.keys()],
          map.size,
          set?.size ?? map.size,
        ]);
      for (let i = 0; i < 3; i++) {
        void a.map.set("k", i, { ttlMs: 200 });
        void a.set?.add("k", { ttlMs: 200 });
        await cluster.sleep(198);
        expect(read()).toEqual([a, b].map(() => [i, true, ["k"], 1, 1]));
        await cluster.sleep(3);
        expect(read()).toEqual([a, b].map(() => [undefined, false, [], 0, 0]));
      }
    });
  });

  test.for([3_600_000, -3_600_000])(
    "a write before ready() gets the time of the cluster (%i ms off)",
    async (offMs) => {
      const cluster = new VirtualCluster({ seed: 1 });
      await cluster.run(async () => {
        const [a] = await form(cluster, "a", "b", "c");
        await Promise.all([a.map.set("owner", "old"), a.map.set("deleted", 1)]);
        await cluster.sleep("1s");
        const { node, map, set } = create(cluster, "late");
        cluster.stepClock("late", offMs);
        await node.start();
        await Promise.all([
          map.set("owner", "new"),
          map.set("lease", 1, { ttlMs: 20_000 }),
          set?.add("lease", { ttlMs: 20_000 }),
          map.delete("deleted"),
        ]);
        await cluster.sleep("15s");
        expect([[...a.map.keys()].sort(), a.set?.size ?? 1]).toEqual([["lease", "owner"], 1]);
        await cluster.sleep("6s");
        expect([[...a.map.entries()], a.set?.size ?? 0]).toEqual([[["owner", "new"]], 0]);
      });
    },
  );

  test.for([35_000, -35_000])(
    "a clock that is slightly off neither hides nor shortens keys (%i ms)",
    async (offMs) => {
      const cluster = new VirtualCluster({ seed: 1 });
      await cluster.run(async () => {
        const all = await form(cluster, "a", "b", "c");
        cluster.stepClock("b", offMs);
        await cluster.sleep("20s");
        for (const [i, { map }] of all.entries()) await map.set(`${i}`, i, { ttlMs: 10_000 });
        await cluster.sleep("8s");
        expect(all.map(({ map }) => map.size)).toEqual([3, 3, 3]);
        await cluster.sleep("3s");
        expect(all.map(({ map }) => map.size)).toEqual([0, 0, 0]);
      });
    },
  );
});

test("a node that returns after forgetAfterMs revives no deleted key", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const start = async (name: string) => {
      const node = cluster.createGossip({
        name,
        seeds: ["a", "b"],
        maps: { forgetAfterMs: 20_000 },
      });
      node.on("trouble", () => {});
      await node.start();
      await node.map("m").ready();
      return node.map("m");
    };
    const [a, b, away] = await Promise.all([start("a"), start("b"), start("away")]);
    await away.set("deleted", 1);
    await cluster.sleep("5s");
    cluster.partition(["a", "b"], ["away"]);
    await a.delete("deleted");
    await away.set("only copy", 1, { copies: 0 });
    await cluster.sleep("40s");
    expect(a.view().deleted).toBe(0);
    cluster.repair();
    await cluster.until(() => a.has("only copy"));
    await cluster.sleep("10s");
    for (const map of [a, b, away]) expect([...map.keys()]).toEqual(["only copy"]);
  });
});

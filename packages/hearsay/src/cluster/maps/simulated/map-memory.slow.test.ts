/** The memory of maps follows their live data, and `capacities` shows all of it, on both kinds of node. */
import { describe, expect, test } from "vitest";
import { GossipNode } from "../../../gossip/node/api/gossip.ts";
import { HearsayNode } from "../../../node/node.ts";
import { resolveNodeOptions } from "../../../node/options/resolve-options.ts";
import type { HeapUser } from "../../../runtime/host/clock.ts";
import type { Capacity } from "../../../runtime/subsystem/capacity.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

function capacity(node: { stats(): { capacities?: readonly Capacity[] } }, kind: string): Capacity {
  return node.stats().capacities?.find((one) => one.kind === kind) as Capacity;
}

describe.for(["createNode", "createGossip"] as const)("%s", (kind) => {
  async function start(cluster: VirtualCluster, name: string, maps = {}) {
    const node =
      kind === "createNode"
        ? cluster.createNode({ name, seeds: ["a"], maps: { holdAll: true, ...maps } })
        : cluster.createGossip({ name, seeds: ["a"], maps });
    const troubles: string[] = [];
    const listen = ({ error }: { error: Error }) => void troubles.push(error.message);
    if ("members" in node) node.on("trouble", listen);
    else node.on("trouble", listen);
    await node.start();
    return { node, troubles, map: (map = "m") => node.map(map) };
  }

  test("the tombstones of expired keys take at most an eighth of a limit", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const limit = { maxBytes: 800_000 };
      const nodes = [await start(cluster, "a", limit), await start(cluster, "b", limit)];
      for (let i = 0; i < 1024; i++) await nodes[0]?.map().set(`${i}`, true, { ttlMs: 10_000 });
      await cluster.sleep("85s");
      const used = () => nodes.map(({ node }) => capacity(node, "memoryMapBytes").used);
      const before = used();
      expect(Math.max(...before)).toBeLessThan(100_200);
      for (let second = 0; second < 120; second++) {
        for (const [i, { map }] of nodes.entries())
          await map().set(`${second}:${i}`, true, { ttlMs: 10_000 });
        await cluster.sleep("1s");
        for (const { map } of nodes)
          expect(map().view().deleted).toBeLessThanOrEqual(1024 + 2 * 72);
      }
      await cluster.sleep("85s");
      expect(used()).toEqual(before);
    });
  });

  test("after a partition, an older value does not beat a newer one that has expired", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a, b] = [(await start(cluster, "a")).map(), (await start(cluster, "b")).map()];
      await Promise.all([a.ready(), b.ready()]);
      await Promise.all(Array.from({ length: 2000 }, (_, i) => b.set(`${i}`, i, { ttlMs: 1000 })));
      await cluster.sleep("5s");
      cluster.partition(["a"], ["b"]);
      await a.set("ann", "for good");
      await a.set("healed", true);
      await cluster.sleep("5s");
      await b.set("ann", "for ten seconds", { ttlMs: 10_000 });
      await cluster.sleep("2m");
      cluster.repair();
      await cluster.until(() => b.has("healed"));
      await cluster.sleep("10s");
      expect([a.get("ann"), b.get("ann")]).toEqual([undefined, undefined]);
    });
  });

  test("busy maps leave a quiet map its share of the tombstones of expired keys", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const limit = { maxBytes: 200_000 };
      const [a, b] = [await start(cluster, "a", limit), await start(cluster, "b", limit)];
      await Promise.all([a.map().ready(), b.map().ready(), b.map("busy").ready()]);
      for (let i = 0; i < 400; i++) await b.map("busy").set(`key ${i}`, i, { ttlMs: 1000 });
      await cluster.sleep("5s");
      cluster.partition(["a"], ["b"]);
      await a.map().set("ann", "for good");
      await a.map().set("healed", true);
      await cluster.sleep("5s");
      await b.map().set("ann", "for ten seconds", { ttlMs: 10_000 });
      await cluster.sleep("2m");
      cluster.repair();
      await cluster.until(() => b.map().has("healed"));
      await cluster.sleep("10s");
      expect([a.map().get("ann"), b.map().get("ann")]).toEqual([undefined, undefined]);
    });
  });

  test("capacities show tombstones, which refuse no write", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const { node, map } = await start(cluster, "a", { maxBytes: 200_000, maxMapBytes: 100_000 });
      const fill = async (prefix: string) => {
        let count = 0;
        const isWritten = () =>
          map()
            .set(`${prefix}${count}`, "x".repeat(1000))
            .then(
              () => true,
              () => false,
            );
        while (await isWritten()) count++;
        return count;
      };
      const fitted = await fill("a");
      await map().clear();
      const { bytes } = map().view();
      expect(bytes).toBeGreaterThan(100 * fitted);
      expect([capacity(node, "memoryMapBytes").used, capacity(node, "mapBytes").used]).toEqual([
        bytes,
        bytes,
      ]);
      expect(await fill("b")).toBe(fitted);
    });
  });

  test("500 small maps fit into a limit of 8 MiB, which still bounds their rows", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const { node, map, troubles } = await start(cluster, "a", { maxBytes: 8 << 20 });
      for (let i = 0; i < 500; i++) await map(`tenant:${i}`).set("theme", "dark");
      expect([map("tenant:499").get("theme"), troubles]).toEqual(["dark", []]);
      expect(capacity(node, "memoryMapBytes").used).toBeLessThan(100_000);
      const fill = async () => {
        for (let i = 0; i < 140; i++) await map().set(`k${i}`, "x".repeat(60_000));
      };
      await expect(fill()).rejects.toMatchObject({ code: "ERR_QUEUE_FULL" });
    });
  });

  test("the nodes of a process share a quarter of the heap", async () => {
    const heapUsers = new Set<HeapUser>();
    const cluster = new VirtualCluster({
      seed: 1,
      makeNode(given, ports) {
        const shared = { ...ports, heapBytes: () => 800_000, heapUsers };
        if (kind === "createNode") return new HearsayNode(resolveNodeOptions(given), shared);
        // The test uses only methods that both kinds of node have.
        return new GossipNode({ name: given.name as string }, shared) as never;
      },
    });
    await cluster.run(async () => {
      const [a, b] = [await cluster.launch({ name: "a" }), await cluster.launch({ name: "b" })];
      const write = (node: HearsayNode, key: string) => node.map("m").set(key, "x".repeat(60_000));
      for (const key of ["1", "2"]) await write(a, key);
      await write(b, "1");
      await expect(write(b, "2")).rejects.toThrow("all nodes of the process together");
      await expect(write(a, "3")).rejects.toMatchObject({ code: "ERR_QUEUE_FULL" });
      await a.map("m").delete("1");
      await write(b, "2");
      await a.close();
      await write(b, "3");
    });
  });

  test("the maps of another node stop at a quarter of the heap", async () => {
    const cluster = new VirtualCluster({
      seed: 1,
      makeNode(given, ports) {
        if (given.name !== "b") return undefined;
        const small = { ...ports, heapBytes: () => 800_000 };
        if (kind === "createNode") return new HearsayNode(resolveNodeOptions(given), small);
        // The test uses only methods that both kinds of node have.
        return new GossipNode(
          { name: "b", seeds: ["a"], maps: { maxBytes: 100_000 } },
          small,
        ) as never;
      },
    });
    await cluster.run(async () => {
      const careless = await start(cluster, "a");
      const maps = { holdAll: true, maxBytes: 100_000 };
      const node = cluster.createNode({ name: "b", seeds: ["a"], maps });
      node.on("trouble", () => {});
      await node.start();
      for (let i = 0; i < 25; i++) await careless.map(`cart:${i}`).set("k", 1);
      await cluster.sleep("10s");
      // Eight maps are part of the node, four fit beside the limit, and four count against it.
      expect(capacity(node, "maps")).toMatchObject({ used: 16, limit: 16 });
      expect(capacity(node, "memoryMapBytes").used).toBeGreaterThan(80_000);
      expect(capacity(node, "memoryMapBytes").used).toBeLessThan(100_000);
      expect(() => node.map("another")).toThrow("which has room for only 16 maps");
    });
  });

  test("a newcomer is ready with a partial copy if its only source has a value that is too large", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const writer = await start(cluster, "a", { limits: { maxValueBytes: 131_072 } });
      await writer.map().set("large", "x".repeat(100_000));
      await writer.map().set("small", 1);
      const { map, troubles } = await start(cluster, "b");
      await map().ready();
      expect([[...map().keys()], troubles]).toEqual([
        ["small"],
        [expect.stringContaining("as too large")],
      ]);
      await expect(map().ready({ complete: true })).rejects.toThrow("as too large");
      await writer.map().delete("large");
      await cluster.sleep("10s");
      await map().ready({ complete: true });
    });
  });

  test("a refused value is not sent again, is reported once, and reaches a node with a higher limit", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const raised = { limits: { maxValueBytes: 131_072 } };
      const [writer, small] = [await start(cluster, "a", raised), await start(cluster, "b")];
      await Promise.all([writer.map().ready(), small.map().ready()]);
      await writer.map().set("large", "x".repeat(100_000), { copies: 0 });
      await cluster.sleep("10s");
      const before = writer.node.stats().totalBytesSent;
      await cluster.sleep("70s");
      expect(writer.node.stats().totalBytesSent - before).toBeLessThan(100_000);
      expect(small.troubles).toEqual([expect.stringContaining("as too large")]);
      const late = await start(cluster, "late");
      await late.map().ready();
      await cluster.until(() => late.troubles.length > 0);
      await expect(late.map().ready({ complete: true })).rejects.toThrow("as too large");
      const { map } = await start(cluster, "c", raised);
      await cluster.until(() => map().has("large"));
    });
  });
});

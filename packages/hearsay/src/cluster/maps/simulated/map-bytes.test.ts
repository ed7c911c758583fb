/** Limits of maps in bytes, and the calls that list and clear keys, in virtual time. */
import { describe, expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import type { ReplicatedMap } from "../../../gossip/maps/api/map.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const local = { preset: "local" } as const;
const LARGE = "x".repeat(2000);
const FULL = { code: "ERR_QUEUE_FULL" };

/** Sets keys until one is refused; returns how many were set. */
async function fill(map: ReplicatedMap, prefix = "k"): Promise<number> {
  for (let i = 0; i < 10_000; i++) {
    try {
      await map.set(`${prefix}${i}`, LARGE);
    } catch (error) {
      expect(error).toMatchObject(FULL);
      return i;
    }
  }
  throw new Error("no write was refused");
}

function troublesOf(node: HearsayNode): string[] {
  const troubles: string[] = [];
  node.on("trouble", ({ error }) =>
    troubles.push(`${(error as { code?: string }).code} ${error.message}`),
  );
  return troubles;
}

describe("limits in bytes", () => {
  test.each(["last-writer-wins", "observed-remove"] as const)(
    "a full map (%s) refuses what needs more room, and takes the rest",
    async (conflict) => {
      const cluster = new VirtualCluster({ seed: 1 });
      await cluster.run(async () => {
        const [node] = await cluster.form(["a"], { ...local, maps: { maxMapBytes: 50_000 } });
        const map = node.map("m", { conflict, policy: "all" });
        expect(await fill(map)).toBeGreaterThan(15);
        expect(map.view().bytes).toBeLessThanOrEqual(50_000);
        await expect(map.set("k0", LARGE.repeat(3))).rejects.toThrow(
          /^maps.maxMapBytes: expected at most 50000 bytes in this map, got \d+ and \d+ more for this write. Delete keys/u,
        );
        await expect(map.update("new", () => LARGE.repeat(3))).rejects.toThrow("maxMapBytes");
        for (const key of map.keys()) await map.set(key, LARGE);
        await map.delete("unknown");
        await node.map("other").set("k", LARGE);
        await map.clear();
        expect(await fill(map, "again")).toBeGreaterThan(15);
      });
    },
  );

  test("maps, sets and counters share the node's limit, and a closed one gives its part back", async () => {
    const cluster = new VirtualCluster({ seed: 2 });
    await cluster.run(async () => {
      const [node] = await cluster.form(["a"], { ...local, maps: { maxBytes: 50_000 } });
      await node.counter("old").add(1);
      const map = node.map("m");
      await fill(map);
      for (let i = 0; i < 30; i++) await map.set(`${i}`, 1).catch(() => {});
      await expect(node.set("s").add("x")).rejects.toThrow("maps.maxBytes");
      await expect(node.counter("new").add(1)).rejects.toMatchObject(FULL);
      await node.counter("old").add(1);
      await map.close();
      await node.set("s").add("x");
      await node.counter("new").add(1);
    });
  });

  test("a small node refuses what it cannot hold, is no copy of it, and recovers from deletions that it missed", async () => {
    const cluster = new VirtualCluster({ seed: 3 });
    await cluster.run(
      async () => {
        const [big] = await cluster.form(["big"], local);
        const maps = { maxBytes: 40_000 };
        const small = await cluster.launch({ ...local, name: "small", seeds: ["big"], maps });
        const troubles = troublesOf(small);
        const [all, some] = [big.map("m"), small.map("m")];
        await Promise.all([all.ready(), some.ready()]);
        for (let i = 0; i < 60; i++) await all.set(`k${i}`, LARGE);
        await cluster.sleep("70s");
        expect(some.view().bytes).toBeLessThanOrEqual(80_000);
        expect(some.size).toBeGreaterThan(30);
        expect(small.stats().drops["tooManyBytes"]).toBeGreaterThan(0);
        expect(troubles).toEqual([expect.stringMatching(/^ERR_QUEUE_FULL map m is incomplete/u)]);
        await expect(all.set("one more", LARGE, { copies: 1 })).rejects.toMatchObject({
          code: "ERR_TIMEOUT",
        });
        cluster.partition(["big"], ["small"]);
        await cluster.sleep("20s");
        await all.clear({ prefix: "k" });
        await cluster.sleep("20s");
        cluster.repair();
        await cluster.until(() => [...some.keys()].join() === "one more", { within: "3m" });
      },
      { within: "1h" },
    );
  });

  test("a snapshot that is too large stays as it is, for a node with more room", async () => {
    const cluster = new VirtualCluster({ seed: 4 });
    await cluster.run(async () => {
      const start = async (maxBytes: number): Promise<[HearsayNode, string[]]> => {
        const node = cluster.createNode({
          ...local,
          name: "a",
          maps: { snapshots: "d", maxBytes },
        });
        const troubles = troublesOf(node);
        await node.start();
        await Promise.all([node.map("m").ready(), node.map("n").ready()]);
        return [node, troubles];
      };
      const [first] = await start(100_000);
      for (let i = 0; i < 30; i++) await first.map(i % 2 === 0 ? "m" : "n").set(`k${i}`, LARGE);
      await first.stop();
      // Each of the two would fit alone.
      const [second, troubles] = await start(25_000);
      expect([second.map("m").size, second.map("n").size]).toEqual([15, 0]);
      await second.map("n").delete("other");
      await cluster.sleep("20s");
      await second.stop();
      // The failure has lasted, so stop() repeats its report.
      expect([...new Set(troubles)]).toEqual([
        expect.stringMatching(/^ERR_SNAPSHOT .*twice maps.maxBytes/u),
      ]);
      const [third] = await start(100_000);
      expect([third.map("m").size, third.map("n").size]).toEqual([15, 15]);
    });
  });

  test("short-lived keys never fill a node with their deletions", async () => {
    const cluster = new VirtualCluster({ seed: 5 });
    await cluster.run(async () => {
      const [node] = await cluster.form(["a"], { ...local, maps: { maxBytes: 50_000 } });
      for (let i = 0; i < 1000; i++) {
        await node.map("m").set(`${i}`, i);
        await node.map("m").delete(`${i}`);
        await cluster.sleep(100);
      }
      expect(node.map("m").view().bytes).toBeLessThan(50_000);
    });
  });

  test("a limit must be a number of bytes", () => {
    const cluster = new VirtualCluster();
    expect(() => cluster.createNode({ name: "a", maps: { maxBytes: 64 } })).toThrow(
      "maps.maxBytes",
    );
  });
});

describe("listing and clearing", () => {
  test("keys, values and entries can be chosen by a prefix", async () => {
    const cluster = new VirtualCluster({ seed: 6 });
    await cluster.run(async () => {
      const [node] = await cluster.form(["a"], local);
      const [map, set] = [node.map<number>("m"), node.set("s")];
      for (const [i, key] of ["a:1", "b:1", "a:2", "a:gone"].entries()) {
        await map.set(key, i);
        await set.add(key);
      }
      await map.delete("a:gone");
      expect(Object.fromEntries(map)).toEqual({ "a:1": 0, "b:1": 1, "a:2": 2 });
      expect([...map.keys({ prefix: "a:" })]).toEqual(["a:1", "a:2"]);
      expect([...map.values({ prefix: "a:" })]).toEqual([0, 2]);
      expect([...map.entries({ prefix: "b" })]).toEqual([["b:1", 1]]);
      await set.clear({ prefix: "a:" });
      expect([...set]).toEqual(["b:1"]);
      expect(() => map.keys("a:" as never)).toThrow("{ prefix");
      for (const options of ["a:", { prefix: undefined }, { prefx: "a:" }]) {
        await expect(map.clear(options as never)).rejects.toMatchObject({ code: "ERR_OPTION" });
      }
      expect(map.size).toBe(3);
    });
  });

  test("clear reaches the other holders, and leaves what is set after it", async () => {
    const cluster = new VirtualCluster({ seed: 7 });
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b"], local);
      const [map, copy] = [nodes[0].map("m"), nodes[1].map("m")];
      await Promise.all([map.ready(), copy.ready()]);
      for (let i = 0; i < 1100; i++) await map.set(`${i}`, i);
      await Promise.all([map.clear({ copies: 1 }), map.set("1099", "later", { copies: 1 })]);
      expect([[...map], [...copy]]).toEqual([[["1099", "later"]], [["1099", "later"]]]);
    });
  });
});

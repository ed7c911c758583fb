/** Writes, `copies` and `ready()` of a map go to its holders, whichever members these are. */
import { describe, expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import type { NodeOptions } from "../../../node/options/node-options.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** No regular comparison comes to the rescue. */
const maps = { antiEntropy: { intervalMs: 3_600_000 } };

async function scenario<const Names extends readonly string[]>(
  names: Names,
  options: Omit<NodeOptions, "name">,
  tell: (cluster: VirtualCluster, nodes: { [K in keyof Names]: HearsayNode }) => Promise<void>,
): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 1 } });
  await cluster.run(async () => tell(cluster, await cluster.form(names, options)));
}

async function open(...nodes: HearsayNode[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.map("m").ready()));
}

describe("ready()", () => {
  test("waits for the only holder while that stands still", () =>
    scenario(["a", "b", "c"], { maps }, async (cluster, [a, b]) => {
      await open(a);
      await a.map("m").set("k", 1);
      cluster.pause(a, "3500ms");
      await open(b);
      expect(b.map("m").get("k")).toBe(1);
    }));

  test("waits for a holder that stood still when this node joined", () =>
    scenario(["a"], { maps }, async (cluster, [a]) => {
      await a.map("m").set("k", 1);
      const b = await cluster.launch({ name: "b", seeds: ["a"], maps });
      await b.ready();
      cluster.pause(a, "2s");
      await open(b);
      expect(b.map("m").get("k")).toBe(1);
    }));

  test("does not wait for a holder whose process has ended", () =>
    scenario(["a", "b", "c"], { maps }, async (cluster, [a, b]) => {
      await open(a);
      await cluster.kill(a);
      const began = cluster.now();
      await open(b);
      expect(cluster.now() - began).toBeLessThan(1000);
    }));

  test("gets the map through a third member", () =>
    scenario(["a", "b", "c"], { maps }, async (cluster, [a, b]) => {
      await open(a);
      await a.map("m").set("k", "x".repeat(5000));
      cluster.links.bridge([["a"], ["c"], ["b"]]);
      await open(b);
      expect(b.map("m").size).toBe(1);
    }));

  test.each(["a", "b", "c"])("has the snapshot of %s when all start again", (keeper) =>
    scenario(["a", "b", "c"], { maps: { ...maps, snapshots: "data" } }, async (cluster, nodes) => {
      const map = cluster.node(keeper).map("m");
      await map.ready();
      await map.set("k", 1);
      await map.close({ keepSnapshot: true });
      cluster.disk(keeper).delayMs = 100;
      const sizes = nodes.map((node) => open(node).then(() => node.map("m").size));
      expect(await Promise.all(sizes)).toEqual([1, 1, 1]);
    }),
  );
});

describe('copies: "all"', () => {
  const all = { copies: "all" } as const;

  test("does not wait when the node is alone, or the only holder", () =>
    scenario(["a", "b"], { maps }, async (cluster, [a]) => {
      await a.map("other").ready();
      const alone = await cluster.launch({ name: "alone" });
      await alone.map("other").ready();
      const began = cluster.now();
      for (const node of [alone, a]) await node.map("m").set("k", 1, all);
      expect(cluster.now() - began).toBeLessThan(20);
    }));

  test("takes one round trip, for maps, sets and counters", () =>
    scenario(["a", "b", "c"], { maps }, async (cluster, nodes) => {
      const [a, , c] = nodes;
      await Promise.all(
        nodes.flatMap((node) => [open(node), node.set("s").ready(), node.counter("n").ready()]),
      );
      const began = cluster.now();
      await Promise.all([
        a.map("m").set("k", 1, all),
        a.set("s").add("e", all),
        a.counter("n").add(2, all),
      ]);
      expect([c.map("m").get("k"), c.set("s").has("e"), c.counter("n").value]).toEqual([
        1,
        true,
        2,
      ]);
      expect(cluster.now() - began).toBeLessThan(3);
    }));

  test("waits for a slow holder, and for 0.75 s for one that hangs, once", () =>
    scenario(["a", "b", "c"], { maps }, async (cluster, [a, b, c]) => {
      await open(a, b, c);
      const write = async (value: number): Promise<number> => {
        const began = cluster.now();
        await a.map("m").set("k", value, all);
        return Math.round((cluster.now() - began) / 50) * 50;
      };
      cluster.pause(c, 500);
      expect([await write(1), c.map("m").get("k")]).toEqual([500, 1]);
      cluster.pause(c, "2s");
      expect([await write(2), await write(3), b.map("m").get("k")]).toEqual([750, 0, 3]);
      await cluster.sleep("1500ms");
      cluster.pause(c, 100);
      expect([await write(4), c.map("m").get("k")]).toEqual([100, 4]);
    }));

  test("of a node that has just started reaches the holders", () =>
    scenario(["a", "b"], { maps }, async (cluster, nodes) => {
      await open(...nodes);
      const script = await cluster.launch({ name: "script", seeds: ["a"], maps });
      await script.map("m").set("k", 1, all);
      expect(nodes.map((node) => node.map("m").get("k"))).toEqual([1, 1]);
    }));

  test("reaches a holder that opens the map meanwhile", () =>
    scenario(["a", "b", "c", "d"], { maps }, async (cluster, [a, b, c, d]) => {
      await open(a, b, c);
      await d.map("other").ready();
      cluster.pause(c, 200);
      const written = a.map("m").set("k", 1, all);
      d.map("m");
      await written;
      expect(d.map("m").get("k")).toBe(1);
    }));

  test("holds for more large writes at once than a session takes, beside writes with one copy", () =>
    scenario(["a", "b"], { maps }, async (_, [a, b]) => {
      await open(a, b);
      const value = "x".repeat(60_000);
      const write = (i: number): Promise<void> =>
        a.map("m").set(`${i}`, i % 3 === 0 ? i : value, i % 6 === 0 ? { copies: 1 } : all);
      await Promise.all(Array.from({ length: 150 }, (_none, i) => write(i)));
      expect(b.map("m").size).toBe(150);
    }));

  test("fails if a holder has no room for the write", () =>
    scenario(["a"], { maps }, async (cluster, [a]) => {
      const limits = { maxEntries: 1 };
      await open(a, await cluster.launch({ name: "b", seeds: ["a"], maps: { ...maps, limits } }));
      for (const key of ["1", "2"]) await a.map("m").set(key, 1, all);
      const refused = a.map("m").set("3", 1, { ...all, timeoutMs: 100 });
      await expect(refused).rejects.toMatchObject({ code: "ERR_TIMEOUT" });
    }));

  test("is the only word for copies", () =>
    scenario(["a"], {}, async (_, [a]) => {
      await expect(a.map("m").set("k", 1, { copies: "most" as "all" })).rejects.toThrow('or "all"');
    }));
});

test("the first write of a node that has just started reaches all holders without a regular comparison", () =>
  scenario(["a", "b", "c"], { maps }, async (cluster, nodes) => {
    await open(...nodes);
    const script = await cluster.launch({ name: "script", seeds: ["a"], maps });
    await script.map("m").set("k", 1);
    await open(script);
    await cluster.sleep(10);
    expect(nodes.map((node) => node.map("m").get("k"))).toEqual([1, 1, 1]);
  }));

test("writes that are awaited in a row take one round trip each, and reach the other holders together", () =>
  scenario(["a", "b", "c"], { maps }, async (cluster, nodes) => {
    await open(...nodes);
    const began = cluster.now();
    for (let i = 0; i < 10; i++) await nodes[0].map("m").set(`${i}`, i, { copies: 1 });
    expect(cluster.now() - began).toBeCloseTo(20, 0);
    await cluster.sleep(5);
    expect(nodes.map((node) => node.map("m").size)).toEqual([10, 10, 10]);
  }));

test("a busy map is still compared, so a change that missed a holder comes within five rounds", () =>
  scenario(["a", "b", "c"], {}, async (cluster, [a, b, c]) => {
    await open(a, b, c);
    const keepBusy = async (seconds: number): Promise<void> => {
      for (let i = 0; i < 100 * seconds; i++) {
        for (const node of [a, b]) void node.map("m").set(node.name, "x".repeat(1000));
        await cluster.sleep(10);
      }
    };
    await keepBusy(3);
    cluster.links.bridge([["b"], ["a"], ["c"]]);
    void c.map("m").set("k", 1);
    await cluster.sleep(10);
    await cluster.kill(c);
    expect([a.map("m").get("k"), b.map("m").get("k")]).toEqual([1, undefined]);
    await keepBusy(5);
    expect(b.map("m").get("k")).toBe(1);
  }));

test("a script hands a new map to a member with holdAll", () =>
  scenario(["agent"], { maps: { ...maps, holdAll: true } }, async (cluster, [agent]) => {
    const script = await cluster.launch({ name: "script", seeds: ["agent"] });
    await script.map("m").set("k", 1);
    await script.stop();
    await cluster.kill(script);
    expect(agent.map("m").get("k")).toBe(1);
  }));

test("hasMap finds the maps of members and snapshots, and opens none", () =>
  scenario(["a"], {}, async (cluster, [a]) => {
    await a.counter("of a").add(1);
    const b = await cluster.launch({ name: "b", seeds: ["a"], maps: { snapshots: "data" } });
    expect(await b.hasMap("of a")).toBe(true);
    await b.map("saved").ready();
    await b.map("saved").set("k", 1);
    await b.map("saved").close();
    const began = cluster.now();
    expect([await b.hasMap("saved"), await b.hasMap("none"), b.maps()]).toEqual([true, false, []]);
    expect(cluster.now() - began).toBeLessThan(10);
  }));

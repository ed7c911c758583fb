/** The only two holders of a map cannot reach each other, but a third member reaches both. */
import { describe, expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { way } from "../../../../../simulator/src/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const DIRECTIONS = [["a>b"], ["b>a"], ["a>b", "b>a"]].map((ways) => ({ ways }));

interface Stage {
  readonly cluster: VirtualCluster;
  readonly a: HearsayNode;
  readonly b: HearsayNode;
  readonly cut: () => void;
}

/** Only "a" has the map, and its keys are no longer recent. Afterwards "b" must have them all, and no loss is reported. */
function play(ways: string[], keys: number, tell: (stage: Stage) => Promise<void>): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [5, 30] } });
  return cluster.run(async () => {
    const troubles: string[] = [];
    const a = await cluster.launch({ name: "a", seeds: [] });
    a.on("trouble", ({ error }) => troubles.push(error.code));
    await fill(a, keys, "old");
    await cluster.sleep("40s");
    // The others join late, because a member is asked to keep a spare replica after 5 s.
    const [b] = await Promise.all([
      cluster.launch({ name: "b", seeds: ["a"] }),
      cluster.launch({ name: "c", seeds: ["a"] }),
    ]);
    b.on("trouble", ({ error }) => troubles.push(error.code));
    await cluster.sleep("3.5s");
    const cut = (): void => {
      for (const [from, , to] of ways) cluster.links.cut(way([from as string], [to as string]));
    };
    await tell({ cluster, a, b, cut });
    await b.map("m").ready();
    expect([b.map("m").size, b.map("m").get("last 0")]).toEqual([keys + 1, "x".repeat(100)]);
    expect(troubles.filter((code) => code !== "ERR_LINK_BROKEN")).toEqual([]);
  });
}

async function fill(node: HearsayNode, count: number, prefix: string): Promise<void> {
  const map = node.map("m");
  const value = "x".repeat(100);
  await Promise.all(Array.from({ length: count }, (_, i) => map.set(`${prefix} ${i}`, value)));
}

async function writeAndEnd(node: HearsayNode, how: string): Promise<void> {
  await fill(node, 1, "last");
  await (how === "leave" ? node.leave() : (how === "map" ? node.map("m") : node).close());
}

describe.each(DIRECTIONS)("cut: $ways", ({ ways }) => {
  describe.each(["map", "leave", "node"])("a holder that ends by %s", (how) => {
    test.each([100, 600])("finds one that has opened the map %i ms ago", (ms) =>
      play(ways, 300, async ({ cluster, a, b, cut }) => {
        cut();
        b.map("m");
        await cluster.sleep(ms);
        await writeAndEnd(a, how);
      }),
    );

    test("reaches one that is ready", () =>
      play(ways, 300, async ({ a, b, cut }) => {
        await b.map("m").ready();
        cut();
        await writeAndEnd(a, how);
      }));
  });

  test('a write with copies: "all" reaches a holder that is ready since the cut', () =>
    play(ways, 300, async ({ cluster, a, b, cut }) => {
      await cluster.node("c").map("m").ready();
      cut();
      await b.map("m").ready();
      await a.map("m").set("last 0", "x".repeat(100), { copies: "all" });
      expect(b.map("m").has("last 0")).toBe(true);
    }));

  test("a publisher that closes reaches a subscriber that is ready since the cut", () =>
    play(ways, 0, async ({ cluster, a, b, cut }) => {
      await Promise.all([a.topic("t").ready(), b.map("m").ready()]);
      await fill(b, 1, "last");
      await cluster.sleep("5s");
      cut();
      const values: unknown[] = [];
      b.topic("t").subscribe(({ value }) => values.push(value));
      await b.topic("t").ready();
      await a.topic("t").publish(1);
      await a.close();
      expect(values).toEqual([1]);
    }));

  test('a write with copies: "all" waits for the relay', () =>
    play(ways, 300, async ({ a, b, cut }) => {
      await b.map("m").ready();
      cut();
      await a.map("m").set("last 0", "x".repeat(100), { copies: "all" });
      expect(b.map("m").has("last 0")).toBe(true);
    }));

  test("a first copy goes on through the relay", () =>
    play(ways, 10_000, async ({ cluster, a, b, cut }) => {
      const map = b.map("m");
      while (map.size === 0) await cluster.sleep(5);
      cut();
      expect(map.size).toBeLessThan(5000);
      await writeAndEnd(a, "node");
    }));

  test("what was written in a partition is repaired through the relay", () =>
    play(ways, 300, async ({ cluster, a, b, cut }) => {
      await b.map("m").ready();
      cluster.partition(["a"], ["b", "c"]);
      await cluster.sleep("1m");
      await fill(a, 1, "last");
      await cluster.sleep("1m");
      cluster.repair();
      cut();
      await cluster.until(() => b.map("m").has("last 0"), { within: "2m" });
    }));
});

/** Which neighbours get a write, and how often a map is compared. */
import { expect, test } from "vitest";
import type { Instant } from "../../core/kernel/index.ts";
import { ScriptedRelay } from "./test/scripted-relay.ts";
import { READY } from "./wire.ts";
import { WriteTraffic } from "./write-traffic.ts";

/** In the tree, a is the parent and b a child. c and d are outside the tree. */
function inTree(options: ConstructorParameters<typeof ScriptedRelay>[0] = {}) {
  const node = new ScriptedRelay(options).create().join("abcd").status("abcd", READY);
  return node.route("a", 0).route("b", 2, true).route("cd", 1).run(600).clear();
}

const receivers = (node: ScriptedRelay) =>
  node
    .takeLines("news")
    .map(([name]) => name)
    .join("");
const burst = (node: ScriptedRelay) => {
  for (const key of "012345678") node.set(key);
  return node.clear();
};

test("four writes a second flood, and more follow the tree until they are rare again", () => {
  const node = inTree();
  for (let i = 0; i < 40; i++) expect(receivers(node.set(`k${i}`).run(250))).toBe("abcd");
  expect(receivers(burst(node).set("frequent"))).toBe("ab");
  expect(receivers(node.receive("a", node.news("from the parent")))).toBe("b");
  expect(receivers(node.receive("c", node.news("from outside")))).toBe("ab");
  expect(receivers(node.run(500).set("rare"))).toBe("abcd");
});

test("a rare write floods although another map has frequent writes", () => {
  const node = burst(inTree().create("other"));
  expect(receivers(node.set("k", {}, "other"))).toBe("abcd");
});

test("a neighbour that has not announced a route yet gets frequent writes", () => {
  expect(receivers(burst(inTree().join("e")).set("k"))).toBe("abe");
});

test("with peer sampling, there is no tree", () => {
  const node = new ScriptedRelay({ hasLinks: false }).create().join("abc");
  expect(node.takeLines("route")).toEqual([]);
  expect(receivers(burst(node.route("a", 0).route("bc", 1).run(600)).set("k"))).toBe("abc");
});

test("a frequent write that a comparison has overtaken is still forwarded, once", () => {
  const node = burst(inTree());
  const c = node.replica("c");
  const delta = node.write(c, "early");
  expect(node.compare(c).serve(c).keys).toContain("early");
  const news = { type: "news", store: "map", hops: 0, delta } as const;
  expect(receivers(node.receive("a", news))).toBe("b");
  expect(receivers(node.receive("d", news))).toBe("");
});

test("rows from a comparison are passed on along the tree", () => {
  const node = inTree();
  const c = node.replica("c", "k");
  expect(node.compare(c).serve(c).run(100).takeLines("comparison")).toEqual([
    "a: comparison",
    "b: comparison",
  ]);
});

test("a node compares with its new parent", () => {
  expect(inTree().lose("a").run(10).takeLines("comparison")).toEqual(["c: comparison"]);
});

test("most rounds use the links outside the tree, and some use the tree", () => {
  const node = inTree({ intervalMs: 100 });
  const partners = node.run(6000).takeLines("comparison");
  const parent = partners.filter((line) => line === "a: comparison").length;
  expect(parent).toBeGreaterThan(0);
  expect(parent).toBeLessThan(partners.length / 2);
});

test("among 256 maps, a map has every round for 8 s after a write along the tree", () => {
  const node = inTree({ intervalMs: 1000 });
  for (let i = 1; i < 256; i++) node.create(`other${i}`);
  const roundsIn = (ms: number) => {
    node.clear().run(ms);
    const parts = [..."abcd"]
      .flatMap((name) => node.takeSent("comparison", name))
      .flatMap((talk) => talk.parts);
    return parts.filter(({ store }) => store === "map").length;
  };
  node.set("rare");
  expect(roundsIn(8000)).toBe(2);
  burst(node);
  expect(roundsIn(8000)).toBe(8);
  expect(roundsIn(8000)).toBeLessThanOrEqual(2);
});

test.for(["write", "neighbour"])("a quiet map has a round in 20 s, until a new %s", (change) => {
  const node = inTree({ intervalMs: 1000 });
  const a = node.replica("a");
  node.status("a", READY).serve(a).run(60_000).clear();
  expect(node.run(60_000).takeLines("comparison")).toHaveLength(3);
  if (change === "write") node.set("k");
  else node.join("e");
  expect(node.run(5000).takeLines("comparison")).toHaveLength(5);
});

const at = (ms: number) => ms as Instant;

test("a map is busy for a second after more than 200 rows in a second", () => {
  const traffic = new WriteTraffic();
  const write = (rows: number, ms: number) => {
    traffic.onWrite(true, { replica: "a", number: ms, rows }, at(ms));
    return traffic.isBusy(at(ms));
  };
  expect([write(200, 1000), write(200, 2000), write(1, 2500)]).toEqual([false, false, true]);
  expect([traffic.isBusy(at(3499)), traffic.isBusy(at(3500))]).toEqual([true, false]);
});

test("old writes are forwarded only among new writes, and for at most 4,096 writers a minute", () => {
  const traffic = new WriteTraffic();
  const old = (replica: string, ms: number) =>
    traffic.onWrite(false, { replica, number: 1, rows: 1 }, at(ms));
  const fill = (ms: number) => {
    for (let i = 0; i < 9; i++) traffic.onWrite(true, undefined, at(ms));
  };
  expect(old("first", 0)).toBe("none");
  fill(0);
  for (let i = 1; i < 4096; i++) expect(old(`${i}`, 0)).toBe("tree");
  expect(old("one more", 0)).toBe("none");
  traffic.sweep(at(60_000));
  fill(60_000);
  expect(old("one more", 60_000)).toBe("tree");
});

/** How the map relay paces its links, shares a slow line among them, and bypasses a hung parent. */
import { expect, test } from "vitest";
import { ScriptedRelay } from "./test/scripted-relay.ts";
import { READY } from "./wire.ts";

/** The parent a, the child b, and the neighbour c outside the tree, all at a round trip of 100 ms. */
function linked() {
  const node = new ScriptedRelay().create().join("abc").status("abc", READY);
  node.route("a", 0).route("b", 2, true).route("c", 1);
  return node.run(100).flow("abc").run(5000).clear();
}

function write(node: ScriptedRelay, count: number, bytes = 4100) {
  for (let i = 0; i < count; i++) node.set(`${node.now} ${i}`, { value: new Uint8Array(bytes) });
  return node;
}

const paused = (node: ScriptedRelay) =>
  [...node.flows].flatMap(([name, { isPaused }]) => (isPaused ? [name] : [])).join("");

test("a new mark is acknowledged at once, and an acknowledgement is not answered", () => {
  const node = linked().flow("a", { mark: 2 });
  expect(node.takeSent("status", "a")).toMatchObject([{ flow: { acknowledged: 2 } }]);
  expect(node.flow("a", { mark: 2 }).take()).toEqual([]);
});

test("a burst waits for acknowledgements, and a late one shrinks the window", () => {
  const node = write(linked(), 100);
  expect(node.takeSent("news", "a")).toHaveLength(12);
  expect(node.pause(1500).flow("a").linkFree("a").takeSent("news", "a")).toHaveLength(4);
  expect(node.pause(100).flow("a").linkFree("a").takeSent("news", "a").length).toBeGreaterThan(10);
});

test("a full window does not delay the comparison of the only map in flight", () => {
  const node = write(linked(), 12).clear();
  expect(node.compare(node.replica("a", "k")).takeLines("comparison")).toEqual(["a: comparison"]);
});

test("on a link that has been slow in the last 30 s, a comparison waits where a pause drops it", () => {
  const copying = (sinceMs: number) => {
    const node = linked().flow("a", { isSlow: true }).flow("a");
    for (let ms = 0; ms < sinceMs; ms += 1000) node.run(1000).flow("abc");
    write(node, 12).clear();
    return node.compare(node.replica("a", "k"));
  };
  expect(copying(30_000).takeLines("comparison")).toEqual(["a: comparison"]);
  expect(copying(29_000).takeLines("comparison")).toEqual([]);
  expect(copying(29_000).flow("a").takeLines("comparison")).toEqual(["a: comparison"]);
  expect(copying(29_000).flow("a", { isPaused: true }).takeSent("comparison", "a")).toEqual([]);
});

test("of the links that have been slow, only one at a time is asked for rows", () => {
  const answers = (isSlow: boolean) => {
    const node = linked().flow("bc", { isSlow }).flow("bc").run(3000).flow("abc").clear();
    return node
      .compare(node.replica("b", "k"))
      .compare(node.replica("c", "k"))
      .takeLines("comparison");
  };
  expect(answers(false)).toEqual(["b: comparison", "c: comparison"]);
  expect(answers(true)).toEqual(["b: comparison"]);
});

test("of the links that have been slow, only one at a time begins a comparison", () => {
  const begun = (isSlow: boolean) => {
    const node = linked().flow("bc", { isSlow }).flow("bc").run(3000).flow("abc").clear();
    return node.status("bc", READY).takeLines("comparison");
  };
  expect(begun(false)).toEqual(["b: comparison", "c: comparison"]);
  expect(begun(true)).toEqual(["b: comparison"]);
});

test("a flood uses a link outside the tree only up to a part of the window", () => {
  expect(write(linked(), 8).takeSent("news", "c")).toHaveLength(3);
  expect(write(linked(), 1, 20_000).takeLines("news")).toEqual(["a: news", "b: news"]);
});

test("the second slow link is paused, and gets no more writes until the first is idle", () => {
  const node = write(linked(), 16).pause(1500).flow("a");
  expect(paused(node)).toBe("");
  expect(paused(node.flow("b"))).toBe("b");
  expect(write(node.clear(), 1).takeSent("news", "b")).toEqual([]);
  for (let i = 0; i < 30; i++) node.run(100).linkFree("a").flow("abc");
  expect(paused(node)).toBe("");
});

test("a neighbour reports that its link is slow, and all links resume after 30 s", () => {
  const node = linked().flow("ab", { isSlow: true });
  expect(paused(node)).toBe("b");
  for (let i = 0; i < 58; i++) node.run(500).flow("c").flow("b").flow("a", { isSlow: true });
  expect(paused(node)).toBe("b");
  expect(paused(node.run(500).flow("a", { isSlow: true }).run(700))).toBe("");
});

test("a neighbour that is closing, or is fetching its first copy, is not paused", () => {
  const request = { type: "handOver", store: "map", ticket: 7, high: 1, low: 2 } as const;
  expect(paused(linked().flow("ab", { isSlow: true }).receive("b", request))).toBe("");
  const newcomer = linked().status("b", 1, { hasSource: true });
  expect(paused(newcomer.flow("ab", { isSlow: true }))).toBe("");
});

test("a node whose parent pauses the link chooses another parent", () => {
  const node = linked().flow("a", { isPaused: true }).run(10);
  expect(node.takeLines("comparison")).toEqual(["c: comparison"]);
  expect(write(node, 1).takeSent("news", "a")).toEqual([]);
});

test("while one link is slow, another link carries comparisons only if it is not delayed", () => {
  const answers = (acknowledging: string) => {
    const node = linked();
    for (let i = 0; i < 30; i++) node.flow("a", { isSlow: true }).run(100).flow(acknowledging);
    return node.clear().compare(node.replica("c", "k")).takeLines("comparison");
  };
  expect(answers("bc")).toEqual(["c: comparison"]);
  expect(answers("b")).toEqual([]);
});

test("a parent that stops sending frequent writes is probed, and replaced if it stays silent", () => {
  const busy = () => {
    const node = linked();
    for (let i = 0; i < 20; i++) node.receive("a", node.news(`k${i}`));
    return node.clear();
  };
  expect(busy().run(600).flow("a").run(1300).takeLines("comparison")).toEqual([]);
  expect(busy().run(1400).takeLines("comparison")).toEqual(["c: comparison"]);
});

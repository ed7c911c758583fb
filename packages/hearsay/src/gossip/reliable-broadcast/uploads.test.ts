/** How a node sends the messages that a peer fetches. */
import { expect, test } from "vitest";
import { messageOf, namesOf, rowOf, ScriptedNode, START, upTo } from "./test/scripted-node.ts";
import type { Setup } from "./test/scripted-node.ts";

/** A node with messages of the publisher "p" in these sizes. By default, a page has 1,000 bytes. */
function nodeWith(sizes: number[], setup?: Setup): ScriptedNode {
  const node = new ScriptedNode({ frameBytes: 2000, ...setup });
  for (const [i, size] of sizes.entries())
    node.gossip("p", i + 1, START, { payload: new Uint8Array(size) });
  return node;
}

/** The last page of an answer ends with a period. */
function pagesOf(outputs: ScriptedNode): string[] {
  return outputs
    .sent("fetched")
    .map(({ messages, isLast }) => namesOf(messages) + (isLast ? "." : ""));
}

/** A node that has sent four of six pages, and waits for the link to drain. */
function uploading(isUrgent = false): ScriptedNode {
  const node = nodeWith(upTo(6).fill(600), { maxCount: 6 });
  const outputs = node.fetch([rowOf("p", [1, 6])], { isUrgent });
  expect([pagesOf(outputs), outputs.peersOf("awaitLink")]).toEqual([
    ["p1", "p2", "p3", "p4"],
    ["a"],
  ]);
  return node;
}

test("a message is sent as it has arrived, with its current age", () => {
  const node = new ScriptedNode();
  node.fetched([messageOf("p", 1, START - 30, 300)]);
  node.runUntil(500);
  expect(node.fetch([rowOf("p")]).only("fetched")).toMatchObject({
    ticket: 7,
    messages: [{ ...messageOf("p", 1, START - 30, 800), hops: 2 }],
  });
});

test("the wanted messages that the node has are sent in the order of the request", () => {
  const node = nodeWith([400, 400, 400, 400, 400, 400]);
  node.gossip("q");
  const wanted = [rowOf("unknown"), rowOf("p", [1, 3, 5, 5]), rowOf("q", [1, 9])];
  expect(pagesOf(node.fetch(wanted))).toEqual(["p1 p2", "p3 p5 q1."]);
  expect(pagesOf(node.fetch([rowOf("unknown")]))).toEqual(["."]);
});

test("a page has at most 64 KiB, even if frames are larger", () => {
  const node = nodeWith([32_000, 32_000, 2000], { frameBytes: 1 << 20 });
  expect(pagesOf(node.fetch([rowOf("p", [1, 3])]))).toEqual(["p1 p2", "p3."]);
});

test("an upload continues when its own link has drained", () => {
  const node = uploading();
  expect(node.linkFree("b").effects).toEqual([]);
  expect(pagesOf(node.linkFree("a"))).toEqual(["p5", "p6."]);
  expect(node.linkFree("a").effects).toEqual([]);
});

test("a message larger than a page counts with its whole size", () => {
  expect(pagesOf(nodeWith([3000, 600, 600]).fetch([rowOf("p", [1, 3])]))).toEqual(["p1", "p2"]);
});

test("a busy peer gets no large message", () => {
  const node = nodeWith([1, 20_000, 1]);
  expect(pagesOf(node.fetch([rowOf("p", [1, 3])], { isBusy: true }))).toEqual(["p1 p3."]);
});

test.for([
  { wasUrgent: false, isUrgent: true, pages: ["p1.", "p5", "p6."] },
  { wasUrgent: true, isUrgent: false, pages: ["p5", "p6.", "p1."] },
  { wasUrgent: false, isUrgent: false, pages: ["p1."] },
  { wasUrgent: true, isUrgent: true, pages: ["p1."] },
])(
  "an urgent request goes first, and a request replaces one of equal urgency: %j",
  ({ wasUrgent, isUrgent, pages }) => {
    const node = uploading(wasUrgent);
    expect(node.fetch([rowOf("p")], { isUrgent }).effects).toEqual([]);
    expect(pagesOf(node.linkFree("a"))).toEqual(pages);
  },
);

test("messages that are evicted during an upload are left out", () => {
  const node = uploading();
  for (const i of upTo(5)) node.gossip("p", 6 + i);
  expect(pagesOf(node.linkFree("a"))).toEqual(["p6."]);
});

test("an upload ends with its link", () => {
  const node = uploading();
  node.linkDown("a");
  node.linkUp("a");
  expect(pagesOf(node.fetch([rowOf("p")], { isUrgent: true }))).toEqual(["p1."]);
});

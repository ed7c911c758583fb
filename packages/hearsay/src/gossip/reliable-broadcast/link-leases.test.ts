/** When a node releases the links that it has opened. It checks them every two seconds. */
import { expect, test } from "vitest";
import { NO_TALLY } from "./tally.ts";
import { rowOf, ScriptedNode, START, summaryOf, upTo } from "./test/scripted-node.ts";

/** A node at 100 ms, whose inner protocol has requested a link to "a" and released it again. */
function dialing(): ScriptedNode {
  const node = new ScriptedNode({ linked: [], frameBytes: 256 });
  node.inner.at(100, (effects) => {
    effects.link(node.peer("a"));
    effects.unlink(node.peer("a"));
  });
  expect(node.runUntil(100).effects).toMatchObject([{ type: "link", to: "a" }]);
  return node;
}

function releasesUntil(node: ScriptedNode, end: number): number[] {
  return node.runUntil(end).effects.flatMap(({ type, at }) => (type === "unlink" ? at : []));
}

test.for([
  [1000, 4000],
  [1001, 6000],
  [9000, 12_000],
] as const)("an idle link that is up at %i ms is released once, at %i ms", ([upAt, at]) => {
  const node = dialing();
  expect(releasesUntil(node, upAt)).toEqual([]);
  node.linkUp("a");
  expect(releasesUntil(node, 20_000)).toEqual([at]);
});

test.for<[string, number[], (node: ScriptedNode) => unknown]>([
  [
    "a datagram does not extend a lease",
    [4000],
    (node) => node.hear(summaryOf({ recent: NO_TALLY }), "a", "datagram"),
  ],
  ["a message on the link extends a lease", [6000], (node) => node.gossip("p")],
  ["a drained link extends a lease", [6000], (node) => node.linkFree("a")],
  [
    "another request extends a lease",
    [6000],
    (node) => node.inner.at(3000, (effects) => effects.link(node.peer("a"))),
  ],
  ["a comparison holds a link until it is abandoned", [14_000], (node) => node.hear(summaryOf())],
  ["a fetch for an offer holds a link", [], (node) => node.offer([rowOf("p")], { fetches: true })],
  ["an arriving message holds its link", [], (node) => (node.receiving = ["a"])],
  ["an arriving message holds no other link", [4000], (node) => (node.receiving = ["b"])],
  ["an unanswered offer holds a link", [], (node) => [node.publish(), node.confirm()]],
  [
    "an upload holds a link",
    [],
    (node) => {
      for (const i of upTo(5)) node.gossip("p", i, START, { payload: new Uint8Array(100) });
      node.fetch([rowOf("p", [1, 5])]);
    },
  ],
  [
    "a lease does not cover a later link that the peer opens",
    [],
    (node) => [node.linkDown("a"), node.linkUp("a")],
  ],
])("%s", ([, releases, act]) => {
  const node = dialing();
  node.linkUp("a");
  node.runUntil(3000);
  act(node);
  expect(releasesUntil(node, 20_000)).toEqual(releases);
});

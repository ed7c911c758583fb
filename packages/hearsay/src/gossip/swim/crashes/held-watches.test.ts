/** Which watches a node holds for other members, and how it ends them. */
import { expect, test } from "vitest";
import { NO_PEER } from "../../../core/kernel/index.ts";
import type { Address, Incarnation } from "../../../core/kernel/index.ts";
import { watching } from "./test/scripted-membership.ts";
import type { ScriptedMembership } from "./test/scripted-membership.ts";

/** What the node has done with accepted streams since the last call. */
function replies(node: ScriptedMembership): string[] {
  return node.take(/^(?:answer|drop|(?:abort|finish) -)/u);
}

test("a watch stays open while it is renewed, and is released 200 s after the last renewal", () => {
  const node = watching("a");
  const exchange = node.watchedBy("a");
  node.run(150_000).watchedBy("a", { exchange });
  expect(replies(node.run(199_999))).toEqual(["answer held", "answer held"]);
  expect(replies(node.run(1))).toEqual(["answer later", "abort -1"]);
});

test("a watch that comes through a proxy is declined, after the exchange of ids", () => {
  const node = watching("a");
  node.input({ type: "signal", signal: { type: "processNamed", peer: NO_PEER, process: "mine" } });
  node.watchedBy("a", { from: "127.0.0.6:40000" as Address, process: "theirs" });
  expect(node.lines).toContain("watchIntroduced a");
  expect(replies(node)).toEqual(["answer never mine", "finish -1"]);
});

test("a node without watches declines them", () => {
  const node = watching("a", { watches: false });
  node.watchedBy("a");
  expect(replies(node)).toEqual(["answer never", "finish -1"]);
});

test("a watch on an earlier node at this address is closed", () => {
  const node = watching("a");
  node.watchedBy("a", { node: "earlier" });
  expect(replies(node)).toEqual(["drop pingOfAnother", "abort -1"]);
});

test("a node holds eight watches, and one for each member", () => {
  const node = watching("a");
  for (const name of "abcdefgh") node.watchedBy(name);
  node.clear().watchedBy("i");
  expect(replies(node)).toEqual(["drop tooManyWatches", "answer later", "finish -9"]);
  node.watchedBy("a");
  expect(replies(node)).toEqual(["answer later", "abort -1", "answer held"]);
});

test("the watch of a member that has gone is released", () => {
  const node = watching("ab");
  for (const name of "ab") node.watchedBy(name);
  node.clear().receive("b", { type: "dead", node: "b", from: "b", incarnation: 1 as Incarnation });
  expect(replies(node)).toEqual(["answer later", "abort -2"]);
});

test("a leaving node tells its watchers, and declines new ones", () => {
  const node = watching("ab");
  node.watchedBy("a");
  expect(replies(node.clear().command({ type: "leaveAtExit" }))).toEqual([
    "answer never",
    "abort -1",
  ]);
  node.watchedBy("b");
  expect(replies(node)).toEqual(["answer never", "finish -2"]);
});

test("a process id that comes later is sent to the watchers", () => {
  const node = watching("a");
  node.watchedBy("a");
  node.input({ type: "signal", signal: { type: "processNamed", peer: NO_PEER, process: "mine" } });
  expect(replies(node)).toEqual(["answer held", "answer held mine"]);
});

test("a watch with more bytes than any request is closed", () => {
  const node = watching("a");
  const exchange = node.watchedBy("a");
  node.clear().input({ type: "chunk", exchange, bytes: new Uint8Array(5000) });
  expect(replies(node)).toEqual(["drop tooLarge", "abort -1"]);
});

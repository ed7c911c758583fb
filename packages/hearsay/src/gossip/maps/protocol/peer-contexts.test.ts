/** When a node asks which writes a peer has seen, and when the answer counts. */
import { expect, test } from "vitest";
import type { DotRuns } from "../../crdt/index.ts";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../../core/kernel/index.ts";
import { Forgetting } from "./forgetting.ts";
import { Scene } from "./test/scene.ts";

const SEEN: DotRuns = [["bob", [1, 3]]];

function informed(): Forgetting {
  const forgetting = new Forgetting(DAY_MS);
  forgetting.advance(DAY_MS);
  forgetting.peerHasSeen(1, SEEN);
  return forgetting;
}

test("a context counts once, at the end of its own comparison", () => {
  const forgetting = informed();
  expect([2, 1].map((id) => forgetting.hasContextOf(id))).toEqual([false, true]);
  expect([2, 1, 1].map((id) => forgetting.seenBefore(id))).toEqual([[], SEEN, []]);
});

test.for([
  [undefined, HOUR_MS - 1, false],
  [undefined, HOUR_MS, true],
  ["missed", 0, false],
  ["missed", MINUTE_MS, true],
  ["askAgain", 0, true],
] as const)(
  "a context is wanted every hour, a minute after missed rows, or on request: %s, %i ms",
  ([call, ms, wants]) => {
    const forgetting = informed();
    forgetting.seenBefore(1);
    if (call !== undefined) forgetting[call]();
    forgetting.advance(DAY_MS + ms);
    expect(forgetting.wantsContext).toBe(wants);
  },
);

test("a checkpoint of a peer arrives with the comparison after `askSeen`", () => {
  const scene = new Scene();
  const [ann, bob] = [scene.node("ann"), scene.node("bob")];
  scene.compare(ann, bob);
  bob.store.mutate({ type: "checkpoint", checkpoint: "a.1" }, scene.turn);
  ann.store.mutate({ type: "askSeen" }, scene.turn);
  scene.compare(ann, bob);
  expect(ann.store.map.hasSeen("~a", 1)).toBe(true);
});

test("an answer to an earlier replica does not end the search of its replacement", () => {
  const scene = new Scene();
  const [earlier, later] = [scene.node("earlier", {}, true), scene.node("later", {}, true)];
  const answer = scene
    .node("bob")
    .comparison.answer(earlier.comparison.begin(scene.turn), scene.turn)!;
  for (const { comparison } of [earlier, later]) comparison.answer(answer, scene.turn);
  expect([earlier.store.search.isActive, later.store.search.isActive]).toEqual([false, true]);
});

test.for([true, false])(
  "only a peer that has ended its search is a source and a partner (searching: %s)",
  (searches) => {
    const scene = new Scene();
    const ann = scene.node("ann", {}, true);
    scene.compare(ann, scene.node("bob", {}, searches));
    const expected = searches ? undefined : "bob";
    expect([ann.store.synchronizedWith, ann.store.copies.unreplicated.partner]).toEqual([
      expected,
      expected,
    ]);
  },
);

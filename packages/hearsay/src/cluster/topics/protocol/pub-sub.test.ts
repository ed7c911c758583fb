/** What `PubSub` does when it has more streams than it can remember. */
import { expect, test } from "vitest";
import { StreamRetention } from "./retention.ts";
import { publisher, PUBLISHER, STREAM, subscriber } from "./test/scripted-pub-sub.ts";
import type { ScriptedPubSub } from "./test/scripted-pub-sub.ts";

/** Lowers the limits, because the real ones take a million streams. */
function keeping(kept: number, node: ScriptedPubSub): ScriptedPubSub {
  const { streams, grafts, publishers } = node.machine as never;
  const limits = { idle: 0, kept };
  const directory = node.directory as never;
  const retention = new StreamRetention(streams, grafts, publishers, directory, limits);
  Object.assign(node.machine, { retention });
  return node;
}

/** Whether the node still has a stream. Other nodes are told `gone 0` otherwise. */
function remembers(node: ScriptedPubSub, id: number): boolean {
  return node.clear().graft(12, 1, id).take()[0] !== "12: gone 0";
}

test("a stream that is forgotten for lack of room reports its gap as lost", () => {
  const node = keeping(1, subscriber()).have(1, 2);
  expect(node.take()).toEqual([]);
  expect(node.have(2, 3, { stream: { ...STREAM, id: 8 } }).take()).toEqual(["lost 3 of 1-103"]);
  expect(node.machine["grafts"].has(8)).toBe(false);
});

test("a message that a forgotten stream may have delivered is reported, and not repeated", () => {
  const node = keeping(0, subscriber([], { maxCount: 1 })).batch(1, 1, { count: 2 });
  node.batch(1, 1, { stream: { ...STREAM, id: 8, epoch: 2 } }).clear();
  node.batch(1, 1).batch(1, 2, { ageMs: 1 }).batch(1, 3);
  expect(node.take()).toEqual(["lost 1 of 101-101", "received 103"]);
});

test.for<[string, boolean, (node: ScriptedPubSub) => unknown]>([
  ["has a subscriber", true, (node) => node.change(2, true)],
  ["has no subscriber", false, () => {}],
  ["had a subscriber that failed", true, (node) => node.change(2, false, { hasFailed: true })],
  ["may have unknown subscribers", true, (node) => (node.directory.isComplete = false)],
  ["may have a silent subscriber", true, (node) => node.directory.unheard.push(2)],
])("an evicted own stream whose topic %s is remembered: %s", ([, isKept, prepare]) => {
  const node = keeping(1, publisher([1], { maxCount: 1 })).publish();
  prepare(node.change(1, false));
  expect(remembers(node.run(0).publish(1, { topic: "other" }), node.id)).toBe(isKept);
});

test("own streams without a known subscriber are remembered up to the limit", () => {
  const node = keeping(2, publisher([], { maxCount: 1 }));
  node.directory.isComplete = false;
  for (let i = 0; i < 10; i++) node.publish(1, { topic: `t${i}` });
  const { all, topics } = node.machine["streams"];
  expect([[...all].length, [...topics].length]).toEqual([3, 3]);
});

test("a forgotten own stream is begun again from its first position", () => {
  const node = keeping(0, publisher([], { maxCount: 1 }))
    .subscribe()
    .publish();
  node.publish(1, { topic: "other" }).change(1, true).run(0);
  expect(node.publish().take(/:/)).toEqual(["1: batch 1"]);
});

test.for([
  ["lives", 1, true],
  ["has restarted", 2, false],
] as const)("skipped history of a publisher that %s is remembered", ([, epoch, isKept]) => {
  const node = keeping(9, subscriber()).batch(1, 1, { stream: { ...STREAM, id: 8, epoch } });
  expect(remembers(node.gone(PUBLISHER, 2, 1), STREAM.id)).toBe(isKept);
});

test("a reported loss is remembered after its publisher has gone, so it is reported once", () => {
  const node = keeping(9, subscriber()).down(PUBLISHER, "left").gone(5, 2).gone(5, 2);
  expect(node.take(/lost/)).toEqual(["lost 2 of 1-102"]);
});

test("a publisher that returns with an earlier epoch counts as live", () => {
  const node = keeping(9, subscriber()).batch(1, 1, { stream: { ...STREAM, id: 8, epoch: 2 } });
  node.down(PUBLISHER, "left").members.add(PUBLISHER);
  expect(remembers(node.gone(PUBLISHER, 2, 1), STREAM.id)).toBe(true);
});

test("a remembered stream that grows again is not forgotten while it has a batch", () => {
  const node = keeping(9, subscriber()).gone(PUBLISHER, 2).batch(1, 3).subscribe(false);
  node.command({ type: "subscribe", topic: "u", isSubscribed: true });
  expect(remembers(node.have(1, 1, { stream: { ...STREAM, id: 8, topic: "u" } }), 7)).toBe(true);
});

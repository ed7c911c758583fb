import { expect, test } from "vitest";
import { NO_POSITION } from "../replicated-state.ts";
import { LedRing } from "../test/led-ring.ts";
import type { RingStatus } from "../wire.ts";
import { yieldsToCopy } from "./copied-voters.ts";
import { takeChange } from "./follower.ts";
import { winElection } from "./leadership.ts";

const { position } = new LedRing().replicated;

/** `a` has restarted, so its process is not in the view. */
function restarted(): LedRing {
  const step = new LedRing().leaderless();
  step.ring.run = 21;
  return step;
}

test.for<[string, string, Partial<RingStatus>, boolean]>([
  ["has a later state", "d", { position: { ...position, version: 2 } }, true],
  ["has an earlier state", "A", { position: NO_POSITION }, false],
  ["is in the view", "d", { run: 11 }, true],
  ["has a smaller name", "A", {}, true],
  ["has a greater name", "d", {}, false],
])("a copy that %s is reported, and one of the two gives up the id", ([, name, more, yields]) => {
  const step = restarted();
  const status = step.status("d", { voterId: 1, ...more });
  expect(yieldsToCopy(step, name, status)).toBe(yields);
  expect(step.eventsOf("ringCopied")).toEqual([{ type: "ringCopied", member: name }]);
  const { voterId, formerVoterId, replicated } = step.ring;
  expect([voterId, formerVoterId].includes(1), "it still claims the id").toBe(!yields);
  expect(replicated === undefined).toBe(yields);
  expect(step.sentTo(name)).toMatchObject(yields ? [] : [{ type: "status", voterId: 1 }]);
});

test("a voter in the view keeps its id against a copy with a smaller name", () => {
  const step = new LedRing();
  expect(yieldsToCopy(step, "A", step.status("d", { voterId: 1 }))).toBe(false);
});

test("a copy without a replicated state also draws a new id, and stores it", () => {
  const step = new LedRing().withoutState();
  yieldsToCopy(step, "A", step.status("d", { voterId: 1, position: NO_POSITION }));
  expect(step.ring.voterId).not.toBe(1);
  expect(step.ring.disk.count).toBe(1);
});

test("a copy in another ring is only reported, because one of the rings will yield", () => {
  const step = restarted();
  const status = step.status("d", { voterId: 1, position: { ...position, historyId: 4 } });
  expect(yieldsToCopy(step, "d", status)).toBe(false);
  expect([step.eventsOf("ringCopied").length, step.sent()]).toEqual([1, []]);
});

test.for<[string, Partial<RingStatus>]>([
  ["a", {}],
  ["d", { voterId: 4 }],
  ["d", { voterId: 1, rule: "" }],
])("the status of %s with %j shows no copy", ([name, more]) => {
  const step = restarted();
  expect(yieldsToCopy(step, name, step.status(name, more))).toBe(false);
  expect(step.events).toEqual([]);
});

test("a follower asks the member that has its voter id in a new view", () => {
  const step = new LedRing().following("b");
  step.ring.voterId = 3;
  takeChange(step, step.change({ members: [step.register("d")] }));
  expect(step.sent()).toMatchObject([{ to: "c", type: "canvass", attempt: 0 }]);
});

test("the first view has each voter id once", () => {
  const step = new LedRing().withoutState();
  const empty = { position: NO_POSITION };
  const copies = { d: { ...empty, voterId: 3 }, c: empty, b: { ...empty, voterId: 1 }, a: empty };
  winElection(step, step.election(copies), { type: "bootstrapped", loss: undefined });
  expect(step.ring.replicated?.members.map(({ name }) => name)).toEqual(["a", "c"]);
});

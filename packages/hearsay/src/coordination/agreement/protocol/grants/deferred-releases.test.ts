import { expect, test } from "vitest";
import { advanceLeader, dropFollower } from "../group/leader.ts";
import { deadlineOf } from "../ring-inputs.ts";
import { setElectionTimer } from "../consensus/campaign-state.ts";
import { NEVER } from "../../../../core/kernel/index.ts";
import { LedRing } from "../test/led-ring.ts";
import { claim, holderOf, receive, settle } from "../test/scripted-followers.ts";

/** Returns a busy ring in which the holder has just released its key. */
function released(holder = "b", key = "lock:x", waiter?: string): LedRing {
  const step = new LedRing();
  setElectionTimer(step.ring, NEVER);
  claim(step, holder, 1, key);
  if (waiter !== undefined) claim(step, waiter, 1, key);
  settle(step);
  step.sent();
  step.lead.isBusy = true;
  receive(step, holder, { type: "release", id: 1 });
  return step;
}

test("a release is deferred only if the latest claim has closely followed a release", () => {
  const step = new LedRing();
  const isDeferred = [0, 49, 98, 148, 149].map((ms, i) => {
    claim(step.at(ms), "b", i + 1, `lock:${i}`);
    settle(step);
    receive(step, "b", { type: "release", id: i + 1 });
    settle(step);
    return holderOf(step, `lock:${i}`) !== undefined;
  });
  expect(isDeferred).toEqual([false, true, true, false, true]);
});

test("a release that nobody waits for is published after 50 ms", () => {
  const step = released();
  expect([step.sent(), deadlineOf(step.ring)]).toEqual([[], 50]);
  advanceLeader(step.at(50), step.lead);
  expect(step.sentTo("c")).toMatchObject([{ change: { released: ["lock:x"] } }]);
  expect(deadlineOf(step.ring)).toBe(500);
});

test("the next claim shares its change with the release, and only its claimant gets the change at once", () => {
  const step = released();
  claim(step, "b", 2, "lock:y");
  const change = { released: ["lock:x"], grants: [{ key: "lock:y" }] };
  expect(step.ring.outbox).toMatchObject([
    { to: "b", mayWait: false, message: { change, completesQuorum: true } },
    { to: "c", mayWait: true },
    { to: "a" },
  ]);
  expect(deadlineOf(step.ring)).toBe(500);
});

test.for(["a", "b", "c"])(
  "a try of %s right after the release gets the lock, and keeps it",
  (name) => {
    const step = released();
    claim(step, name, 2, "lock:x", true);
    const { run } = step.follower(name);
    expect(holderOf(step, "lock:x")).toBe(run);
    settle(step);
    advanceLeader(step.at(500), step.lead);
    expect(holderOf(step, "lock:x")).toBe(run);
  },
);

test("the release counts although the session with the holder ends right after it", () => {
  const step = released();
  dropFollower(step, step.lead, "b");
  claim(step, "c", 1, "lock:x", true);
  expect(holderOf(step, "lock:x")).toBe(13);
});

test("a returned tick goes to the next claim although its winner exits before the next change", () => {
  const step = new LedRing();
  step.claim("b", "tick:x");
  step.grant("b", "tick:x");
  step.ring.isCommitted = false;
  step.replicated.position = { ...step.replicated.position, version: 2 };
  receive(step, "b", { type: "release", id: 1 });
  step.claim("c", "tick:x");
  dropFollower(step, step.lead, "b");
  step.exit("b");
  settle(step, "ac");
  expect(holderOf(step, "tick:x")).toBe(13);
});

test("a leader that leaves publishes the release before it transfers its leadership", () => {
  const step = released();
  step.ring.reported = { ...step.ring.reported, isEligible: false, isClosing: true };
  receive(step, "a", { type: "wish", settings: step.ring.reported });
  expect(step.sentTo("c")).toMatchObject([{ change: { released: ["lock:x"] } }]);
});

test.for([
  ["the leader's own lock", "a", "lock:x", undefined],
  ["a job", "b", "job:x", undefined],
  ["a lock with a waiter", "b", "lock:x", "c"],
] as const)("the release of %s is published at once", ([, holder, key, waiter]) => {
  expect(released(holder, key, waiter).sentTo("c")).toMatchObject([{ type: "publish" }]);
});

test("a waiter that gives up does not release the lock of the holder", () => {
  const step = new LedRing();
  claim(step, "b", 1, "lock:x");
  claim(step, "c", 1, "lock:x");
  settle(step);
  step.lead.isBusy = true;
  dropFollower(step, step.lead, "b");
  receive(step, "c", { type: "release", id: 1 });
  advanceLeader(step.at(50), step.lead);
  expect(holderOf(step, "lock:x")).toBe(12);
});

import { expect, test } from "vitest";
import { dropPrior } from "../consensus/acceptor.ts";
import { onAnnounce, takeChange, takeCommit } from "../group/follower.ts";
import { leaveRing } from "../group/roles.ts";
import { setKeepsState } from "../group/voter-state.ts";
import { advance, onRingCommand } from "../ring-inputs.ts";
import type { RingState } from "../ring-state.ts";
import { LedRing, SAMPLE_RECORD } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import { isOnlyRestored } from "./kept-states.ts";
import { keptStateOf } from "./stored-states.ts";

function onDisks(isClosing: boolean): LedRing {
  const step = new LedRing().following("b");
  setKeepsState(step.ring, true);
  for (const { process } of step.replicated.members) Object.assign(process!, { hasDisk: true });
  step.ring.reported = { ...step.ring.reported, isClosing };
  return step;
}

test("a replica that leaves keeps its replicated state, which names the remaining voters", () => {
  const step = onDisks(true);
  takeChange(
    step,
    step.change({ removed: [11], members: [{ ...step.register("d"), isVoter: false }] }),
  );
  leaveRing(step);
  expect([step.ring.hasLeft, keptStateOf(step.ring)]).toMatchObject([
    true,
    { voterId: 1, copy: { successors: { term: 1, names: ["b", "c"] } } },
  ]);
});

test.for<RingCase>([
  ["its map is deleted", (step) => onRingCommand(step, { type: "discard", ring: "r" })],
  ["a voter of either view has no disk", (step) => (step.replicated.prior = [step.register("d")])],
])("a replica keeps no replicated state if %s", ([, arrange]) => {
  const step = onDisks(true);
  arrange(step);
  leaveRing(step);
  expect(step.ring.replicated).toBeUndefined();
});

test("a replica that has missed the end of its ring keeps its replicated state, and waits for the other disks", () => {
  const step = onDisks(false);
  onAnnounce(step, "b", step.announcement({ hasEnded: true }));
  expect(step.ring.replicated).toBe(step.replicated);
});

test("a replica that reopens its ring during the last commit keeps its records", () => {
  const step = onDisks(false);
  takeChange(step, step.change({ removed: [11, 12, 13], records: [SAMPLE_RECORD] }));
  takeCommit(step);
  expect(step.ring.replicated?.records.size).toBe(1);
});

test.for<Partial<RingState>>([
  { run: 11 },
  { committed: [] },
  { role: { type: "follower", leader: "b" } },
])("a restarted process with %j has taken part in the ring", (more) => {
  const ring = { ...onDisks(true).leaderless().ring, run: 21, committed: undefined };
  expect([isOnlyRestored(ring), isOnlyRestored({ ...ring, ...more })]).toEqual([true, false]);
});

test("the replicated state of an ended ring keeps its last voters", () => {
  const step = onDisks(true);
  takeChange(step, step.change({ removed: [11, 12, 13] }));
  dropPrior(step.ring);
  expect(step.replicated.prior).toHaveLength(3);
});

test("a closing replica that has taken part waits for its removal", () => {
  const step = onDisks(true);
  onRingCommand(step, { type: "close", ring: "r" });
  advance(step);
  expect(step.ring.hasLeft).toBe(false);
});

import { expect, test } from "vitest";
import { HOUR_MS, NEVER } from "../../../../core/kernel/index.ts";
import { makePromise } from "../grants/follower-leases.ts";
import { takenTick } from "../grants/tick-memory.ts";
import { storedSummaryOf } from "../recovery/stored-states.ts";
import { advance, onRingCommand } from "../ring-inputs.ts";
import { DRAWS_PER_MS } from "../ring-state.ts";
import type { RingState } from "../ring-state.ts";
import { LedRing, SAMPLE_RECORD } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import { recordVote, storeChange } from "../consensus/acceptor.ts";
import { applyChange, NO_POSITION, placeholderOf } from "../replicated-state.ts";
import { leaveRing } from "./roles.ts";
import { sendStatus } from "./status-messages.ts";
import { onSaved, restoreVoter, saveVoter } from "./voter-state.ts";
import {
  needsOtherVoters,
  storedRingOf,
  voterFileOf,
  votesObsoleteAtMs,
  withSuccessors,
} from "../consensus/vote-file.ts";

const HOLDER = { run: 12, process: "b", graceMs: 1200 };
const SUCCESSORS = { term: 3, names: ["d"] };

function restart({ ring }: LedRing, rule = ring.rule): RingState {
  const step = new LedRing(rule).withoutState().at(100);
  restoreVoter(step, voterFileOf(ring));
  return step.ring;
}

test("a restarted voter has its identity, term, replicated state and memory", () => {
  const step = new LedRing();
  const state = {
    term: 4,
    voterId: 7,
    formerVoterId: 6,
    floor: 90,
    recordedAtMs: 80,
    mayBeAwaited: true,
    successors: SUCCESSORS,
    ticks: [takenTick("tick:x", 1000)],
  };
  Object.assign(step.ring, state);
  applyChange(
    step.replicated,
    step.change({
      removed: [13],
      records: [SAMPLE_RECORD],
      grants: [step.grant("b", "lock:x")],
      epoch: { id: 1, adopts: "all" },
      origin: { position: NO_POSITION, term: 1 },
    }),
  );
  const ring = restart(step);
  expect(ring).toMatchObject(state);
  expect(ring.replicated).toEqual(step.replicated);
});

test("a restarted voter assumes that it has just renewed its promise and the leases of others", () => {
  const step = new LedRing();
  makePromise(step, HOLDER, 1);
  expect(restart(step)).toMatchObject({
    leasesEndAt: 6100,
    promise: { holder: HOLDER, term: 1, endsAt: 1300 },
  });
});

test("a promise is written for each new term or holder, but not for a renewal", () => {
  const step = new LedRing();
  for (const [run, term, writes] of [
    [12, 1, 1],
    [12, 1, 1],
    [12, 2, 2],
    [13, 2, 3],
  ] as const) {
    makePromise(step, { ...HOLDER, run }, term);
    expect(step.ring.disk.count).toBe(writes);
  }
});

test("only tokens and ticks survive a change of the policy", () => {
  const step = new LedRing();
  for (const key of ["lock:x", "tick:x"]) step.grant("b", key);
  expect(restart(step, "oldest")).toMatchObject({
    replicated: undefined,
    floor: 100,
    ticks: [{ key: "tick:x" }],
  });
});

test("a file that is truncated, of another format or of another ring is ignored", () => {
  const step = new LedRing();
  const file = voterFileOf(step.ring);
  for (const bytes of [
    file.slice(0, 20),
    file.with(2, 99),
    voterFileOf({ ...step.ring, name: "other" }),
  ]) {
    restoreVoter(step.withoutState(), bytes);
    expect(
      [
        step.ring.replicated,
        storedRingOf("r", bytes),
        storedSummaryOf("r", bytes),
        withSuccessors("r", bytes, SUCCESSORS),
      ].filter(Boolean),
    ).toEqual([]);
  }
});

test("one write is in flight at a time, and confirms only the changes before it", () => {
  const step = new LedRing();
  saveVoter(step);
  for (const term of [2, 3, 4]) {
    recordVote(step.ring, term);
    saveVoter(step);
  }
  for (const count of [3, 0]) onSaved(step, count);
  expect(step.ring.disk.saved).toBe(1);
  saveVoter(step);
  expect(step.events).toMatchObject([{ count: 1 }, { count: 3 }]);
});

test("after a failed write, a node resigns and sends nothing until a write succeeds", () => {
  const step = new LedRing();
  sendStatus(step, "b");
  onRingCommand(step, { type: "saveFailed", ring: "r" });
  advance(step);
  expect([step.ring.role.type, step.ring.campaignAt, step.sent()]).toEqual([
    "leaderless",
    NEVER,
    [],
  ]);
  onSaved(step, 0);
  advance(step);
  expect(step.ring.role.type).toBe("candidate");
});

test("a file that is read late replaces the new voter and its unsent messages", () => {
  const step = new LedRing();
  recordVote(step.ring, 2);
  saveVoter(step);
  sendStatus(step, "b");
  onRingCommand(step, {
    type: "restore",
    ring: "r",
    bytes: voterFileOf({ ...step.ring, voterId: 7 }),
  });
  saveVoter(step);
  expect(step.ring).toMatchObject({
    voterId: 7,
    committed: undefined,
    outbox: [],
    disk: { isFailing: false },
  });
  expect(step.eventsOf("ringSave")).toHaveLength(2);
});

test("successors can be added to a file, and end with the next accepted change", () => {
  const step = new LedRing();
  restoreVoter(step, withSuccessors("r", voterFileOf(step.ring), SUCCESSORS)!);
  sendStatus(step, "b");
  storeChange(step.ring, step.change());
  sendStatus(step, "b");
  expect(step.sent()).toMatchObject([{ copy: { successors: SUCCESSORS } }, { copy: undefined }]);
});

test.for([
  ["a", "a", false],
  ["ab", "ab", false],
  ["ba", "ba", true],
  ["a", "abc", true],
] as const)("with the views %s and %s, voter a needs other voters: %s", ([names, prior, needs]) => {
  const step = new LedRing("majority", names);
  step.replicated.prior = Array.from(prior, (name) => step.register(name));
  for (const [self, voterId, formerVoterId] of [
    ["a", 9, 0],
    ["x", 1, 0],
    ["x", 9, 1],
  ] as const)
    expect(
      needsOtherVoters(
        self,
        "r",
        "majority",
        voterFileOf({ ...step.ring, voterId, formerVoterId }),
      ),
    ).toBe(needs);
  expect(needsOtherVoters("a", "r", "none", voterFileOf(step.ring))).toBe(false);
});

test("the file of an ended ring is obsolete an hour after its last token", () => {
  const step = new LedRing();
  step.replicated.lastToken = 7 * DRAWS_PER_MS;
  leaveRing(step);
  expect(votesObsoleteAtMs("r", voterFileOf(step.ring))).toBe(7 + HOUR_MS);
  expect(
    votesObsoleteAtMs("r", voterFileOf({ ...step.ring, replicated: step.replicated })),
  ).toBeUndefined();
});

test.for<RingCase>([
  ["it has ticks", (step) => step.grant("b", "tick:x", { isTaken: true })],
  ["a member has failed", (step) => step.at(1).down("b")],
  [
    "a voter is away",
    ({ replicated }) => (replicated.prior = replicated.members.map(placeholderOf)),
  ],
  ["it has only a vote", (step) => step.withoutState()],
])("a file is never obsolete if %s", ([, arrange]) => {
  const step = new LedRing();
  arrange(step);
  leaveRing(step);
  expect(votesObsoleteAtMs("r", voterFileOf(step.ring))).toBeUndefined();
});

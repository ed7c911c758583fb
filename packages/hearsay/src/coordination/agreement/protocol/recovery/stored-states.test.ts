import { expect, test } from "vitest";
import { takeChange } from "../group/follower.ts";
import { NO_POSITION } from "../replicated-state.ts";
import { needsOtherVoters, storedRingOf, voterFileOf } from "../consensus/vote-file.ts";
import { LedRing, SAMPLE_RECORD } from "../test/led-ring.ts";
import { storedCopyOf } from "./kept-states.ts";
import { storedSummaryOf, storedStatus, withRecords } from "./stored-states.ts";

test.for([
  ["a", "crashed"],
  ["abc", "crashed"],
  ["bc", "left"],
  ["", "left"],
] as const)("if its stored view is '%s', voter a has %s", ([names, end]) => {
  const step = new LedRing("majority", names);
  const stored = storedSummaryOf("r", voterFileOf(step.ring))!;
  // An answer lets a candidate without a replicated state continue, so the updates must be in a lent snapshot.
  const answers = (isLent: boolean) =>
    storedStatus(stored, isLent, NO_POSITION, step.status("a")) !== undefined;
  expect([stored.end, answers(false), answers(true)]).toEqual([end, false, end === "left"]);
});

test("an answer gets no records from a file that is missing or has another replicated state", () => {
  const step = new LedRing();
  const status = step.status("a", { copy: storedCopyOf(step.replicated, undefined) });
  takeChange(step, step.change({ records: [SAMPLE_RECORD] }));
  for (const bytes of [undefined, voterFileOf(step.ring)])
    expect(withRecords(status, bytes)).toEqual(status);
});

test("the file of a voter without a replicated state has no stored ring", () => {
  const bytes = voterFileOf(new LedRing().withoutState().ring);
  expect([
    storedSummaryOf("r", bytes),
    storedRingOf("r", bytes),
    needsOtherVoters("a", "r", "majority", bytes),
  ]).toEqual([undefined, undefined, false]);
});

import { expect, test } from "vitest";
import { takeChange } from "../group/follower.ts";
import { NO_POSITION } from "../ledger.ts";
import { needsOtherVoters, storedRingOf, voterFileOf } from "../consensus/vote-file.ts";
import { LedRing, SAMPLE_RECORD } from "../test/led-ring.ts";
import { storedCopyOf } from "./kept-ledgers.ts";
import { storedLedgerOf, storedStatus, withRecords } from "./stored-ledgers.ts";

test.for([
  ["a", "crashed"],
  ["abc", "crashed"],
  ["bc", "left"],
  ["", "left"],
] as const)("if its stored view is '%s', voter a has %s", ([names, end]) => {
  const step = new LedRing("majority", names);
  const stored = storedLedgerOf("r", voterFileOf(step.ring))!;
  // An answer lets a candidate without a ledger continue, so the updates must be in a lent snapshot.
  const answers = (isLent: boolean) =>
    storedStatus(stored, isLent, NO_POSITION, step.status("a")) !== undefined;
  expect([stored.end, answers(false), answers(true)]).toEqual([end, false, end === "left"]);
});

test("an answer gets no records from a file that is missing or has another ledger", () => {
  const step = new LedRing();
  const status = step.status("a", { copy: storedCopyOf(step.ledger, undefined) });
  takeChange(step, step.change({ records: [SAMPLE_RECORD] }));
  for (const bytes of [undefined, voterFileOf(step.ring)])
    expect(withRecords(status, bytes)).toEqual(status);
});

test("the file of a voter without a ledger has no stored ring", () => {
  const bytes = voterFileOf(new LedRing().withoutLedger().ring);
  expect([
    storedLedgerOf("r", bytes),
    storedRingOf("r", bytes),
    needsOtherVoters("a", "r", "majority", bytes),
  ]).toEqual([undefined, undefined, false]);
});

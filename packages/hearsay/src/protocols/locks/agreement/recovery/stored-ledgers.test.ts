import { expect, test } from "vitest";
import { NO_POSITION } from "../consensus/ledger.ts";
import { voterFileOf } from "../consensus/voter-state.ts";
import { LedRing } from "../test/led-ring.ts";
import { storedLedgerOf, storedStatus } from "./stored-ledgers.ts";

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

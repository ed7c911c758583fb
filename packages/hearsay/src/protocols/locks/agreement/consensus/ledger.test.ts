import { expect, test } from "vitest";
import { applyChange, emptyLedger, setRecord, snapshotOf } from "./ledger.ts";
import { exceeds } from "../limits.ts";

test("a ledger and its copy count the bytes of the records that they have now", () => {
  const ledger = emptyLedger();
  for (const key of ["a", "b", "c"]) setRecord(ledger, { key, value: new Uint8Array(100) });
  setRecord(ledger, { key: "a", value: new Uint8Array(7) });
  for (const key of ["b", "unknown"]) setRecord(ledger, { key, value: undefined });
  for (const one of [ledger, applyChange(emptyLedger(), snapshotOf(ledger))]) {
    expect([exceeds(one, 2, 107), exceeds(one, 2, 106)]).toEqual([false, true]);
  }
});

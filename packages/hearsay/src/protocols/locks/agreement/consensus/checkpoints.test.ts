import { expect, test } from "vitest";
import { LedRing } from "../test/led-ring.ts";
import { checkpointsOf, nextRecords } from "./checkpoints.ts";
import { placeholderOf, setRecord } from "./ledger.ts";

function publish(step: LedRing, keys: string[] = [], view = step.ledger.members): string[] {
  const writes = keys.map((key) => ({ key, value: new Uint8Array(20_000) }));
  for (const record of nextRecords(step, step.lead, step.ledger, view, writes))
    setRecord(step.ledger, record);
  return [...step.ledger.records.keys()].filter((key) => key !== "");
}

test("records leave the ledger when all members have kept the checkpoint, except newer writes", () => {
  const step = new LedRing();
  publish(step, ["old", "rewritten"]);
  for (const name of "abc") {
    expect(publish(step, ["rewritten"])).toEqual(["old", "rewritten"]);
    step.configure(name, { kept: "1.1" });
  }
  expect([publish(step), checkpointsOf(step.ledger)]).toEqual([
    ["rewritten"],
    { base: "1.1", next: "" },
  ]);
});

test.for([2, 3])("a checkpoint needs more replicas than placeholders: %i of 4", (replicas) => {
  const step = new LedRing("majority", "abcd");
  const view = step.ledger.members.map((one, i) => (i < replicas ? one : placeholderOf(one)));
  publish(step, ["x", "y"]);
  publish(step);
  for (const name of "abc") step.configure(name, { kept: "1.1" });
  expect(publish(step, [], view)).toEqual(replicas === 3 ? [] : ["x", "y"]);
});

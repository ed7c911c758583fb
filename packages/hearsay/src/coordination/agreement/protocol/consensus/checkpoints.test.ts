import { expect, test } from "vitest";
import { LedRing, SAMPLE_RECORD } from "../test/led-ring.ts";
import { checkpointsOf, nextRecords } from "./checkpoints.ts";
import { applyChange, placeholderOf, setRecord } from "../replicated-state.ts";

function publish(step: LedRing, keys: string[] = [], view = step.replicated.members): string[] {
  const writes = keys.map((key) => ({ key, value: new Uint8Array(20_000) }));
  for (const record of nextRecords(step, step.lead, step.replicated, view, writes))
    setRecord(step.replicated, record);
  return [...step.replicated.records.keys()].filter((key) => key !== "");
}

test("records leave the replicated state when all members have kept the checkpoint, except newer writes", () => {
  const step = new LedRing();
  publish(step, ["old", "rewritten"]);
  for (const name of "abc") {
    expect(publish(step, ["rewritten"])).toEqual(["old", "rewritten"]);
    step.configure(name, { kept: "1.1" });
  }
  expect([publish(step), checkpointsOf(step.replicated)]).toEqual([
    ["rewritten"],
    { base: "1.1", next: "" },
  ]);
});

test.for([2, 3])("a checkpoint needs more replicas than placeholders: %i of 4", (replicas) => {
  const step = new LedRing("majority", "abcd");
  const view = step.replicated.members.map((one, i) => (i < replicas ? one : placeholderOf(one)));
  publish(step, ["x", "y"]);
  publish(step);
  for (const name of "abc") step.configure(name, { kept: "1.1" });
  expect(publish(step, [], view)).toEqual(replicas === 3 ? [] : ["x", "y"]);
});

test("each checkpoint becomes the base once, and only when the members' own processes have kept it", () => {
  const step = new LedRing("majority", "a");
  const { lead, replicated } = step;
  const next = () =>
    checkpointsOf(
      applyChange(
        replicated,
        step.change({ records: nextRecords(step, lead, replicated, replicated.members, []) }),
      ),
    );
  for (const ms of [0, 500]) {
    step.at(ms);
    for (let i = 0; i < 257; i++) setRecord(replicated, { ...SAMPLE_RECORD, key: String(i) });
    const named = next();
    step.configure("a", { kept: named.next });
    step.follower("a").run = 21;
    expect(next()).toEqual(named);
    step.follower("a").run = 11;
    expect([next(), replicated.records.size]).toEqual([{ base: named.next, next: "" }, 1]);
  }
});

import { expect, it } from "vitest";
import type { EventJson } from "../../../agent/src/answers/events.ts";
import { changeEntries, isShown } from "./event-entry.ts";
import { latestEntries } from "./latest-events.ts";
import { iso, member } from "./test/samples.ts";

function update(name: string, type: string): EventJson {
  return {
    type: "update",
    at: iso(9),
    member: member(name, "alive", 1),
    reason: { type, text: "" },
  };
}

it("lists restarts among the latest events, but no changes of tags", () => {
  const [a, b] = [update("a", "restarted"), update("b", "restarted")];
  expect([a, update("a", "tagsChanged")].map(isShown)).toEqual([true, false]);
  expect(latestEntries([a], true)).toMatchObject([{ text: "a restarted" }]);
  expect(latestEntries([a, b], true)).toMatchObject([{ text: "2 members restarted" }]);
});

it("shows a restart and a crash in a member's history, and repeats no step", () => {
  const row = { at: iso(9), state: "alive", incarnation: 2, address: "d:1" } as const;
  const reason = { type: "crashed", text: "its process crashed" };
  const steps = [{ type: "witnesses" as const, at: null, text: "a and b could not reach it." }];
  const entries = changeEntries([
    { ...row, type: "update", reason: { type: "restarted", text: "a new process" }, steps: [] },
    { ...row, type: "suspect", reason, steps },
    { ...row, type: "fail", reason, steps: [] },
  ]);
  expect(entries.map(({ text, detail }) => [text, detail])).toEqual([
    ["Restarted", "a new process"],
    [undefined, "a and b could not reach it."],
    ["Under suspicion", undefined],
    ["Dead", "its process crashed"],
  ]);
});

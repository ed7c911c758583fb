import { expect, test } from "vitest";
import { LedRing } from "../test/led-ring.ts";
import { earlyCommitTest } from "./early-commit.ts";
import { snapshotOf } from "../replicated-state.ts";

function mayCommit(step: LedRing): boolean {
  step.replicated.prior ??= step.replicated.members;
  const change = { ...snapshotOf(step.replicated), members: [] };
  return earlyCommitTest(step, step.lead, change)?.(step.follower("b")) === true;
}

test("a follower commits by itself only among two or three voters", () => {
  expect(
    ["ab", "abc", "abcd", "abcde"].filter((names) => mayCommit(new LedRing("majority", names))),
  ).toEqual(["ab", "abc"]);
});

test.for<[string, (step: LedRing) => unknown]>([
  ["before the first commit of the term", ({ lead }) => (lead.committedVersion = 0)],
  ["while the view changes", ({ replicated }) => (replicated.prior = replicated.members.slice(1))],
  ["with a disk", (step) => Object.assign(step.follower("b").settings.process!, { hasDisk: true })],
  ["as another voter", (step) => (step.follower("b").voterId = 9)],
  ["if the leader has no vote", (step) => (step.follower("a").voterId = 9)],
  ["without a policy", ({ ring }) => (ring.rule = "all")],
])("a follower does not commit by itself %s", ([, change]) => {
  const step = new LedRing();
  change(step);
  expect(mayCommit(step)).toBe(false);
});

import { expect, test } from "vitest";
import { nextGrants } from "../grants/next-grants.ts";
import { LedRing } from "../test/led-ring.ts";
import { isInvited, needsNoStandby, wantsVoters } from "./standby-voters.ts";

test.for([
  [[0], false, true],
  [[1, 0], true, false],
  [[1, 1, 0], false, false],
  [[1, 1, 1, 0], false, true],
] as const)(
  "voters with the weights %j want standbys: %s, and release them: %s",
  ([weights, wants, releases]) => {
    const step = new LedRing();
    step.ring.takesStandbys = true;
    const view = weights.map((weight) => Object.assign(step.register("b"), { weight }));
    expect([wantsVoters(step.ring, view), needsNoStandby(view)]).toEqual([wants, releases]);
  },
);

test("only the first grant of a ring waits for standbys, and for one heartbeat at most", () => {
  const step = new LedRing();
  step.ring.takesStandbys = true;
  step.replicated.members = step.replicated.members.slice(0, 2);
  step.claim("a", "lock:x");
  const grantsAt = (ms: number) =>
    nextGrants(step.at(ms), step.lead, step.replicated, step.replicated.members).changes.size;
  expect(grantsAt(0)).toBe(1);
  step.replicated.lastToken = 0;
  expect([499, 500].map(grantsAt)).toEqual([0, 1]);
});

test("only a live leader that wants voters invites a standby", () => {
  const step = new LedRing();
  for (const wants of [false, true]) {
    step.cluster.onAnnouncement("b", step.announcement({ witnesses: ["b"], wantsVoters: wants }));
    expect(isInvited(step.cluster, "r", "a")).toBe(wants);
  }
  step.down("b");
  expect(isInvited(step.cluster, "r", "a")).toBe(false);
});

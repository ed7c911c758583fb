import { expect, test } from "vitest";
import { NEVER } from "../../../../core/kernel/index.ts";
import { onDegradedChanged, onRingCommand } from "../ring-inputs.ts";
import { LedRing, SAMPLE_RECORD } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import { onVoteRequest } from "./candidate.ts";
import { transferLeadership } from "./leadership-transfer.ts";
import type { QuorumRule } from "../quorums.ts";
import { rankOf } from "../consensus/election-rank.ts";
import { countVotes } from "../consensus/vote-count.ts";

function degraded(names: string, rule: QuorumRule = "majority", members = "abc"): LedRing {
  const step = new LedRing(rule, members);
  for (const name of names) step.degraded.add(name);
  return step;
}

const transfer = (step: LedRing): boolean => transferLeadership(step, step.lead, step.replicated);

test.for([true, false])("the successor is healthy (leader is eligible: %s)", (isEligible) => {
  const step = degraded("ac");
  step.ring.reported = { ...step.ring.reported, isEligible };
  expect(transfer(step)).toBe(true);
  expect(step.sent()).toMatchObject([{ to: "b", type: "takeOver" }]);
});

test.for([true, false])("a transfer waits for the disk (leader is eligible: %s)", (isEligible) => {
  const step = degraded("a");
  step.ring.reported = { ...step.ring.reported, isEligible };
  step.ring.disk.count++;
  expect([transfer(step), step.sent(), step.lead.isDue]).toEqual([true, [], true]);
  step.ring.disk.saved++;
  transfer(step);
  expect(step.sent()).toMatchObject([{ to: "c", type: "takeOver" }]);
});

test.for<RingCase>([
  ["all members are degraded", (step) => step.degraded.add("b")],
  ["the healthy member is silent", (step) => step.silence("b")],
  ["the healthy member lags", (step) => (step.follower("b").version = 0)],
  ["no quorum answers", (step) => Array.from("cde", (name) => step.silence(name))],
  [
    "a write waits",
    (step) => onRingCommand(step, { type: "record", ring: "r", id: 1, records: [SAMPLE_RECORD] }),
  ],
])("a degraded leader stays while %s", ([, arrange]) => {
  const step = degraded("acde", "majority", "abcde");
  arrange(step);
  expect(transfer(step)).toBe(false);
});

test("a degraded node that leads again pauses before its next transfer", () => {
  const step = degraded("a");
  const { role } = step.ring;
  transfer(step);
  step.ring.role = role;
  expect([transfer(step.at(9999)), step.lead.reviewAt]).toEqual([false, 10_000]);
  expect(transfer(step.at(10_000))).toBe(true);
});

test("without a policy, a transfer is announced first, and a recovery cancels it", () => {
  const step = degraded("a", "all");
  expect([transfer(step), transfer(step), step.lead.resignsAt]).toEqual([false, false, 1]);
  step.degraded.clear();
  expect([transfer(step.at(1)), step.lead.resignsAt]).toEqual([false, undefined]);
});

test("a degraded node ranks behind the healthy candidates", () => {
  expect([degraded("a"), degraded("abc"), degraded("bc").withoutState()].map(rankOf)).toEqual([
    2, 0, 0,
  ]);
  // It yields to other candidates for one lease period for each rank.
  expect(rankOf(degraded("a").withoutState())).toBe(2);
});

test.for([
  ["a", 0, "leaderless"],
  ["b", 0, "candidate"],
  ["a", 1, "candidate"],
] as const)(
  "if %s is degraded and a asks for term %i, b's pre-vote leaves a %s",
  ([name, term, type]) => {
    const step = degraded(name);
    step.ring.role = { type: "candidate", election: { ...step.election({}), term } };
    const { position } = step.replicated;
    onVoteRequest(step, "b", {
      type: "canvass",
      ring: "r",
      term: 0,
      attempt: 1,
      rule: "majority",
      position,
    });
    expect(step.ring.role.type).toBe(type);
  },
);

test("without a policy, a follower has a timer only while its leader is degraded", () => {
  const step = degraded("b", "all").following("b");
  step.ring.campaignAt = NEVER;
  onDegradedChanged(step);
  expect(step.ring.campaignAt).toBe(1500);
  step.degraded.clear();
  onDegradedChanged(step);
  expect(step.ring.campaignAt).toBe(NEVER);
});

test.for([
  { rule: "all", sick: "c", silent: "c", pending: "c", wins: true },
  { rule: "all", sick: "c", silent: "", pending: "c", wins: false },
  { rule: "all", sick: "", silent: "c", pending: "c", wins: false },
  { rule: "all", sick: "bc", silent: "bc", pending: "bc", wins: false },
  { rule: "none", sick: "c", silent: "c", pending: "c", wins: false },
] as const)("an election passes over only a degraded, silent minority: %j", (row) => {
  const step = degraded(row.sick, row.rule).leaderless();
  step.ring.unanswered = new Set(row.silent);
  const votes = row.pending === "c" ? { a: {}, b: {} } : { a: {} };
  const election = { ...step.election(votes), pending: new Set(row.pending) };
  expect(countVotes(step, election) !== undefined).toBe(row.wins);
});

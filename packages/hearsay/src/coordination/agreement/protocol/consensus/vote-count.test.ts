import { expect, test } from "vitest";
import type { Election } from "../ring-state.ts";
import { LedRing } from "../test/led-ring.ts";
import type { RingStatus } from "../wire.ts";
import { NO_POSITION } from "../replicated-state.ts";
import { isQuorum } from "../quorums.ts";
import { countVotes, supportersOf } from "./vote-count.ts";

/** These members support the candidate, except as `ofB` says. Another answer is pending. */
function wins(step: LedRing, names: string, term = 0, ofB: Partial<RingStatus> = {}): boolean {
  const answerOf = (name: string) =>
    step.status(name, { term, isVote: term > 0, ...(name === "b" && ofB) });
  const answers = new Map(Array.from(names, (name) => [name, answerOf(name)]));
  return countVotes(step, { term, answers, pending: new Set("f") } as Election) !== undefined;
}

test("a candidate needs its own vote, and a quorum of both views during a change", () => {
  const step = new LedRing("majority", "abcde");
  const { members } = step.replicated;
  Object.assign(step.replicated, { members: members.slice(0, 3), prior: members.slice(2) });
  expect(["ab", "ade", "bcde", "acd"].filter((names) => wins(step, names))).toEqual(["acd"]);
});

test.for<[number, Partial<RingStatus>]>([
  [0, { leaderName: "c" }],
  [0, { position: { historyId: 5, term: 1, version: 2, id: 2 } }],
  [0, { rule: "oldest" }],
  [2, { isVote: false }],
  [2, { term: 1 }],
  [2, { term: 3 }],
  [2, { voterId: 9 }],
])("in term %i, an answer with %j does not count", ([term, ofB]) => {
  const step = new LedRing();
  expect([wins(step, "ab", term), wins(step, "ab", term, ofB)]).toEqual([true, false]);
});

test.for([
  ["majority", "10 110 011 1100 0111 111"],
  ["oldest", "10 110 011 1100 0111 11000 111"],
  ["all", "110 011 0111 111"],
  ["none", "111"],
  [2, "110 011 1100 0110 0111 11000 111"],
] as const)("the quorums of %s, with the oldest voter first, are %s", ([rule, quorums]) => {
  const sets = "10 01 100 110 011 1100 0110 0111 11000 111".split(" ");
  expect(
    sets
      .filter((set) =>
        isQuorum(
          rule,
          Array.from(set, (bit) => bit === "1"),
        ),
      )
      .join(" "),
  ).toBe(quorums);
});

test.for([
  ["oldest", 0, true],
  ["oldest", 5, false],
  ["all", 0, false],
  ["majority", 5, false],
] as const)(
  "a member with the policy %s and history %i allows a bootstrap: %s",
  ([rule, historyId, allows]) => {
    const step = new LedRing().withoutState();
    const election = step.election({
      a: {},
      b: { rule, isVote: false, position: { ...NO_POSITION, historyId } },
    });
    expect(countVotes(step, election) !== undefined).toBe(allows);
  },
);

test("a follower supports a pre-vote once its leader has resigned or exited", () => {
  const step = new LedRing();
  const supports = (more = {}) =>
    supportersOf(step, { ...step.election({ b: { leaderName: "c" }, ...more }), term: 0 }).has("b");
  expect([supports(), supports({ c: {} })]).toEqual([false, true]);
  step.exit("c");
  expect(supports()).toBe(true);
});

import { expect, test } from "vitest";
import type { RingState } from "../ring-state.ts";
import { LedRing } from "../test/led-ring.ts";
import { haltOf, mayAct } from "./halt.ts";
import { UNKNOWN_LEADER } from "../arbiter/arbiter-calls.ts";

const explain = haltOf;

test("a node acts with a committed view, and under a policy only until its lease ends", () => {
  const step = new LedRing();
  const acts = (ms: number, more: Partial<RingState> = {}) =>
    mayAct({ ...step.ring, ...more }, step.at(ms).now);
  expect([acts(4999), acts(5000, { rule: "all" })]).toEqual([true, true]);
  expect([
    acts(5000),
    acts(0, { leaseUntil: undefined }),
    acts(0, { committed: undefined }),
  ]).toEqual([false, false, false]);
});

test.for([
  ["majority", "minority"],
  ["oldest", "withoutOldest"],
  ["none", "memberMissing"],
  [2, "noQuorum"],
] as const)(
  "under %s, a lost quorum is reported as %s, with the voters that are not yet removed",
  ([rule, why]) => {
    const step = new LedRing(rule, "abcd");
    for (const name of "bd") step.down(name);
    step.ring.unanswered.add("c");
    step.cluster.dismiss("d", step.now);
    expect(explain(step)).toMatchObject({
      why,
      missing: ["b", "c"],
      words: expect.stringContaining("1 of 3 voters"),
    });
  },
);

test.for<[string, string, Partial<RingState>]>([
  ["lease of this node has expired", "noLease", {}],
  ["has not agreed", "notAgreed", { committed: undefined }],
  ["active on d", "minority", { awaited: ["d"] }],
  ["have no quorum", "minority", { awaited: [] }],
  ["which is 4", "noQuorum", { rule: 4 }],
  ["arbiter has not confirmed", "noLease", { rule: "arbiter" }],
  ["discovery has not answered", "notAgreed", { obstacle: { type: "noList" } }],
  ["votes of b", "noLease", { failures: 1, starting: ["d", "b"] }],
  ["without c", "minority", { failures: 1, unanswered: new Set("c") }],
])("a halt names its cause: %s", ([words, why, state]) => {
  const step = new LedRing().leaderless();
  Object.assign(step.ring, state);
  expect(explain(step)).toMatchObject({ why, words: expect.stringContaining(words) });
});

test("a halt does not name a leader that this node does not know", () => {
  const step = new LedRing().leaderless();
  Object.assign(step.ring, { rule: "arbiter" });
  step.ring.arbitration.leader = UNKNOWN_LEADER;
  const words = "this node has no lease: the arbiter has not confirmed one";
  expect(explain(step)).toMatchObject({ words });
});

test.for<[string, (step: LedRing) => unknown]>([
  ["Restore the connection, or restart each of those members with the same name", () => {}],
  ["with the same address", (step) => step.listedMajority()],
  ["Restart each of those members", (step) => (step.exit("b"), step.exit("c"))],
  [
    "with the same snapshot directory",
    (step) =>
      Object.assign(step.listedMajority().replicated.members[1]!.process!, { hasDisk: true }),
  ],
])("a halt names members by address, and a remedy that can work: %s", ([cure, arrange]) => {
  const step = new LedRing().leaderless();
  for (const name of "bc") step.down(name);
  arrange(step);
  expect(explain(step)).toMatchObject({
    words: "this node sees 1 of 3 voters, without b, c (at 2, 3)",
    cure: expect.stringContaining(cure),
  });
});

import { expect, test } from "vitest";
import type { Instant } from "../../../../core/kernel/index.ts";
import { extendLeaseBound, makePromise } from "../grants/follower-leases.ts";
import {
  keepTicks,
  limitMemory,
  reportedFloor,
  reportedMemoryMs,
  takenTick,
} from "../grants/tick-memory.ts";
import { raiseTokenFloor } from "../grants/token-floor.ts";
import { advance, deadlineOf, onMemberUp } from "../ring-inputs.ts";
import { LedRing } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import type { RingStatus, VoteRequest } from "../wire.ts";
import { setElectionTimer } from "../consensus/campaign-state.ts";
import { campaign, campaignNow, countAnswers, onStatus, onVoteRequest } from "./candidate.ts";
import { onAnnounce } from "./follower.ts";
import { NO_POSITION } from "../replicated-state.ts";

const HOLDER = { run: 13, process: "c", graceMs: 1200 };

function request(step: LedRing, more: Partial<VoteRequest> = {}): void {
  onVoteRequest(step, "b", {
    type: "canvass",
    ring: "r",
    term: 2,
    attempt: 3,
    rule: "majority",
    position: step.replicated.position,
    ...more,
  });
}

function answer(step: LedRing, names: string, more: Partial<RingStatus> = {}) {
  for (const name of names)
    onStatus(step, name, step.status(name, { attempt: step.ring.attempts, ...more }));
  return countAnswers(step);
}

test("a leader that votes resigns, and reports its leases, ticks and tokens", () => {
  const step = new LedRing();
  extendLeaseBound(step);
  keepTicks(step, [takenTick("tick:x", 1000)]);
  raiseTokenFloor(step.ring, 1e9);
  limitMemory(step, step.now);
  request(step.at(100));
  expect(step.ring).toMatchObject({ role: { type: "leaderless" }, campaignAt: 1600 });
  expect(step.sent()).toMatchObject([
    {
      isVote: true,
      term: 2,
      attempt: 3,
      leasesMs: 5900,
      ticks: [{ key: "tick:x" }],
      floor: 1e9,
      memoryMs: 100,
    },
  ]);
});

test.for([{ rule: "all" }, { term: 1 }, { position: NO_POSITION }])(
  "a candidate with %o gets the leader's announcement, and no vote",
  (more) => {
    const step = new LedRing();
    request(step, more);
    expect(step.sent()).toMatchObject([
      { type: "announce" },
      { isVote: false, term: 1, leaderName: "a" },
    ]);
  },
);

test("a vote for an older ring gives up the replicated state", () => {
  const step = new LedRing();
  request(step, { position: { ...step.replicated.position, historyId: 4 } });
  expect(step.sent()).toMatchObject([{ isVote: true, position: NO_POSITION, formerVoterId: 1 }]);
});

test.for<RingCase>([
  ["vote", request],
  ["campaign", campaign],
])("a promise holds back a %s until the promise ends", ([, act]) => {
  const step = new LedRing().leaderless();
  makePromise(step, HOLDER, 1);
  act(step);
  advance(step.at(1199));
  expect([step.sent(), deadlineOf(step.ring)]).toEqual([[], 1200]);
  advance(step.at(1200));
  expect(step.sentTo("b")).toHaveLength(1);
});

test("a candidate asks for a term above all terms that it has seen", () => {
  const step = new LedRing().leaderless();
  campaign(step);
  answer(step, "b", { term: 7 });
  answer(step, "a");
  expect(step.sentTo("c")).toMatchObject([{ term: 0 }, { term: 8 }]);
  expect(answer(step, "ab", { term: 8, isVote: true })).toEqual({ type: "elected" });
});

test("answers to another attempt, or from members that were not asked, do not count", () => {
  const step = new LedRing().leaderless();
  campaign(step);
  answer(step, "b", { attempt: 0 });
  answer(step, "d");
  expect(step.ring.role.election?.answers.size).toBe(0);
});

test("a candidate asks the voters of both views, and a leader that an answer names", () => {
  const step = new LedRing().leaderless();
  step.replicated.prior = [step.register("d")];
  step.register("e");
  campaign(step);
  answer(step, "bc", { leaderName: "e" });
  expect(step.sent()).toMatchObject(Array.from("abcde", (to) => ({ to })));
});

test("after a transfer, the vote starts at once, and waits for no member that is gone", () => {
  const step = new LedRing().following("b");
  step.cluster.refused("b");
  step.down("c");
  campaignNow(step);
  expect(step.ring.role.election).toMatchObject({ term: 2, pending: new Set("a") });
});

test("failed attempts back off exponentially, up to a third of a lease", () => {
  const step = new LedRing().leaderless();
  for (const ms of [0, 50, 150, 350, 750, 1550, 5000 / 3]) {
    campaign(step);
    campaign(step);
    expect(step.ring.campaignAt).toBeCloseTo(ms);
  }
});

test("a failed attempt asks for evidence and a new list, and the next attempt asks all members", () => {
  const step = new LedRing().leaderless();
  step.register("d");
  step.ring.obstacle = { type: "staleList" };
  campaign(step);
  answer(step, "a");
  campaign(step);
  expect([
    step.inquiries,
    [...step.ring.unanswered],
    step.eventsOf("listWanted").length,
    step.sentTo("d"),
  ]).toEqual([["b", "c"], ["b", "c"], 1, []]);
  campaign(step);
  expect(step.sentTo("d")).toHaveLength(1);
});

test("a bootstrap waits two heartbeats for members that start together", () => {
  const step = new LedRing().withoutState();
  step.ring.failures = 1;
  campaign(step.at(999));
  expect(step.sent()).toEqual([]);
  campaign(step.at(1000));
  expect(step.ring.role.election?.isWide).toBe(true);
});

test.for([
  [100, 1025],
  [50_000, 50_000],
] as const)(
  "the recovery of a map at %i ms takes term %i, and waits out the read lease",
  ([ms, term]) => {
    const step = new LedRing().leaderless();
    Object.assign(step.ring, { failures: 1, kind: "map" });
    for (const name of "bc") {
      step.down(name);
      step.cluster.dismiss(name, step.now);
    }
    campaign(step.at(ms));
    answer(step, "a");
    expect(step.ring.role.election?.term).toBe(term);
    expect(answer(step, "a", { term, isVote: true })).toBeUndefined();
    expect(countAnswers(step.at(ms + 1200))?.type).toBe("recovered");
  },
);

test.for([
  [1, 0, "candidate"],
  [2, 0, "leaderless"],
  [2, 5000, "candidate"],
] as const)(
  "a candidate yields only to a better rival, and not for ever: version %i at %i ms",
  ([version, ms, role]) => {
    const step = new LedRing().leaderless();
    campaign(step);
    request(step.at(ms), { term: 0, position: { ...step.replicated.position, version } });
    expect(step.ring.role.type).toBe(role);
  },
);

test.for([
  [1500, 1500],
  [1501, 0],
] as const)("a change of membership moves a campaign from %i to %i ms", ([from, to]) => {
  const step = new LedRing().leaderless();
  setElectionTimer(step.ring, from as Instant);
  onMemberUp(step, "b");
  expect(step.ring.campaignAt).toBe(to);
});

test.for<[Partial<RingStatus>, number]>([
  [{}, 1],
  [{ witnesses: ["d"] }, 0],
  [{ rule: "all" }, 0],
  [{ rule: "majority" }, 1],
  [{ rule: "majority", position: { ...NO_POSITION, historyId: 5 } }, 0],
])(
  "a newcomer reads the arbiter only if no other policy may have the ring: %j",
  ([more, calls]) => {
    const step = new LedRing("arbiter");
    step.withoutState().ring.failures = 1;
    campaign(step);
    answer(step, "abc", { position: NO_POSITION, ...more });
    expect(step.eventsOf("arbiterCall")).toHaveLength(calls);
  },
);

test.for([
  ["dead", 6, 1],
  ["left", 6, 0],
  ["dead", 5, 0],
] as const)(
  "a newcomer reports a ring as lost only if it crashed and was replaced: %s, history %i",
  ([reason, historyId, reports]) => {
    const step = new LedRing().withoutState();
    campaign(step);
    answer(step, "b");
    step.down("b", reason);
    onAnnounce(step, "c", step.announcement({ historyId }));
    expect(step.eventsOf("ringMemoryLost")).toHaveLength(reports);
  },
);

test("the status of a leader that has resigned releases a held vote", () => {
  const step = new LedRing().leaderless();
  makePromise(step, HOLDER, 1);
  request(step);
  answer(step, "c");
  advance(step);
  expect(step.sent()).toMatchObject([{ isVote: true }]);
});

test("a newcomer that sees a replicated state waits for its ring, and remembers its tokens", () => {
  const step = new LedRing().withoutState();
  campaign(step);
  answer(step, "b", { floor: 1e9 });
  expect([step.ring.awaited, reportedFloor(step), reportedMemoryMs(step)]).toEqual([[], 1e9, 1]);
});

test("with an arbiter, ticks travel in the pre-vote", () => {
  const step = new LedRing("arbiter");
  step.withoutState().ring.failures = 1;
  campaign(step);
  answer(step, "abc", { position: NO_POSITION, ticks: [takenTick("tick:x", 1000)] });
  request(step, { term: 0 });
  expect(step.sent().at(-1)).toMatchObject({ ticks: [{ key: "tick:x" }] });
});

test("a newcomer does not read the arbiter before it has asked all members, or while another policy's leader is silent", () => {
  const step = new LedRing("arbiter");
  campaign(step.withoutState());
  campaign(step);
  step.cluster.onAnnouncement("b", step.announcement({ rule: "majority" }));
  campaign(step);
  campaign(step);
  expect(step.eventsOf("arbiterCall")).toEqual([]);
});

import { expect, test } from "vitest";
import { sendHeartbeats, wantReadLease } from "../grants/leases.ts";
import { LedRing, SAMPLE_RECORD } from "../test/led-ring.ts";
import { setRecord } from "../replicated-state.ts";
import { abandonHistory, becomeFollower, becomeLeaderless, leaveRing } from "./roles.ts";
import { staggerOf } from "../consensus/election-rank.ts";

test("a node that leaves becomes another voter without leases, and stores its tokens and ticks", () => {
  const step = new LedRing();
  step.grant("b", "tick:x", { isTaken: true });
  leaveRing(step);
  expect(step.ring).toMatchObject({
    role: { type: "leaderless" },
    replicated: undefined,
    committed: undefined,
    isCommitted: false,
    leaseUntil: undefined,
    formerVoterId: 1,
    floor: 100,
    ticks: [{ key: "tick:x" }],
  });
  expect(step.ring.voterId).not.toBe(1);
});

test("the loser of a split brain ends its work, stores that, and reports the loss", () => {
  const step = new LedRing().at(100);
  step.hold("lock:x");
  abandonHistory(step, "d");
  expect(step.ring).toMatchObject({
    strangersFloor: 100,
    memory: { since: 100 },
    mayBeAwaited: true,
    disk: { count: 1 },
  });
  expect(step.eventsOf("claimEnded")).toHaveLength(1);
  expect(step.eventsOf("ringMemoryLost")).toMatchObject([{ cause: "foundedApart", names: ["d"] }]);
});

test.for([false, true])(
  "a restored state that yields reports its records, unless its map was lent: %s",
  (isLent) => {
    const step = new LedRing().leaderless();
    step.ring.committed = undefined;
    setRecord(step.replicated, SAMPLE_RECORD);
    if (isLent) step.cluster.acquiredRings.add("r");
    abandonHistory(step, "d");
    expect(step.eventsOf("recordsAbandoned")).toMatchObject(
      isLent ? [] : [{ records: [SAMPLE_RECORD] }],
    );
  },
);

test.for([false, true])(
  "an uncommitted state that yields is reported only if its leader has long been silent: %s",
  (isLong) => {
    const step = new LedRing().leaderless();
    step.ring.committed = undefined;
    abandonHistory(step.at(step.ring.leaderlessSince + step.timing.graceMs - Number(!isLong)), "d");
    expect(step.eventsOf("ringMemoryLost")).toHaveLength(Number(isLong));
  },
);

test("a map no longer counts as lent after its ring is left", () => {
  const step = new LedRing();
  step.cluster.acquiredRings.add("r");
  leaveRing(step);
  expect(step.cluster.acquiredRings.size).toBe(0);
});

test("without a policy, a leader that yields tells its followers, and reports no loss", () => {
  const step = new LedRing("all");
  abandonHistory(step, "d");
  expect([step.sent(), step.eventsOf("ringMemoryLost")]).toMatchObject([
    [{ to: "b", leaderName: "" }, { to: "c" }],
    [],
  ]);
});

test.for([
  ["all", ["b", "c"]],
  ["majority", []],
] as const)("under %s, a leader that follows another leader tells %j", ([rule, told]) => {
  const step = new LedRing(rule);
  becomeFollower(step, "d");
  expect(step.sent()).toMatchObject(told.map((to) => ({ to, type: "status", leaderName: "" })));
});

test("a leader that resigns releases the promises of its followers, and keeps its lease", () => {
  const step = new LedRing();
  step.ring.failures = 3;
  wantReadLease(step);
  sendHeartbeats(step, step.lead);
  step.sent();
  becomeLeaderless(step.at(100));
  expect(step.sent()).toMatchObject([{ to: "b", leaderName: "" }, { to: "c" }]);
  expect(step.ring).toMatchObject({ leaseUntil: 5000, leaderlessSince: 100, failures: 0 });
});

test("the oldest voter that is not gone campaigns first", () => {
  const step = new LedRing("majority", "ba");
  expect(staggerOf(step)).toBeGreaterThanOrEqual(50);
  step.down("b");
  expect(staggerOf(step)).toBe(0);
});

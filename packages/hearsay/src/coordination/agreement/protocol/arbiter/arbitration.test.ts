import { expect, test } from "vitest";
import type { Instant } from "../../../../core/kernel/index.ts";
import { campaignNow, onStatus } from "../group/candidate.ts";
import { countRound } from "../grants/leases.ts";
import { ticksOf } from "../grants/tick-memory.ts";
import type { LeaderRecord } from "../ring-state.ts";
import { LedRing } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import { consultArbiter, readLeaderRecord, UNKNOWN_LEADER } from "./arbiter-calls.ts";
import { areTicksRecorded, keepLeaderRecord, listedVoters } from "./arbitration.ts";
import { markDue } from "../consensus/leader-schedule.ts";
import { advanceLeader } from "../group/leader.ts";
import { transferLeadership } from "../group/leadership-transfer.ts";
import { onArbiterAnswer } from "../group/arbiter-answers.ts";
import { inheritRecord, recordTicks } from "./recorded-ticks.ts";

const OWN: LeaderRecord = {
  term: 1,
  round: 1,
  coordinator: "a",
  run: 11,
  seats: [1, 2, 3],
  ceiling: 1e9,
};
const OF_B = { ...OWN, term: 4, coordinator: "b", run: 12 };

/** The record that the call in flight would write. */
const proposalOf = ({ ring }: LedRing) => ring.arbitration.call?.leader;

function answer(step: LedRing, stored: LeaderRecord | undefined, hasFailed = false): void {
  const record = stored && { version: "v", value: JSON.stringify(stored) };
  onArbiterAnswer(step, {
    type: "arbitrated",
    ring: "r",
    id: step.ring.arbitration.calls,
    record,
    hasFailed,
  });
}

function read(step: LedRing, stored: LeaderRecord | undefined): LeaderRecord | undefined {
  consultArbiter(step);
  answer(step, stored);
  return proposalOf(step);
}

function leader(): LedRing {
  const step = new LedRing("arbiter");
  const proposal = read(step, OWN);
  answer(step.at(100), proposal);
  return step;
}

function candidate(): LedRing {
  const step = new LedRing("arbiter");
  step.ring.role = { type: "leaderless" };
  return step;
}

test.for([
  { seats: [1, 2, 3], waitMs: 1500, next: [1, 3], grants: ["lock:x", "tick:x"] },
  { seats: [2, 3], waitMs: 6000, next: [2, 3], grants: ["tick:x"] },
])(
  "voter 1 takes over a record with $seats that is unchanged for $waitMs ms",
  ({ seats, waitMs, next, grants }) => {
    const step = candidate();
    for (const key of ["lock:x", "tick:x"]) step.grant("c", key);
    const record = { ...OF_B, seats };
    read(step.at(-500), { ...record, round: 0 });
    for (const ms of [0, waitMs - 1]) expect(read(step.at(ms), record)).toBeUndefined();
    expect(read(step.at(waitMs), record)).toMatchObject({
      term: 5,
      seats: next,
      ceiling: 1e9 + (1 << 20),
    });
    answer(step, proposalOf(step));
    expect(step.ring).toMatchObject({
      term: 5,
      floor: 1e9,
      role: { lead: { inheritedEndAt: 6000 } },
    });
    expect([...step.ring.replicated!.grants.keys()]).toEqual(grants);
    expect(step.events.some(({ type }) => type === "ringMemoryLost")).toBe(!seats.includes(1));
  },
);

test.for([
  { seats: [1, 2], plannedAt: 2500, campaignAt: 1500 },
  { seats: [1, 2], plannedAt: 1000, campaignAt: 1000 },
  { seats: [2], plannedAt: 9000, campaignAt: 9000 },
])(
  "only a listed voter tries again as soon as it may take over: $seats, planned for $plannedAt ms",
  ({ seats, plannedAt, campaignAt }) => {
    const step = candidate();
    step.ring.campaignAt = plannedAt as Instant;
    read(step, { ...OF_B, seats });
    expect(step.ring.campaignAt).toBe(campaignAt);
  },
);

test("after an outage, an unlisted voter touches the record, and lets the listed voters go first", () => {
  const step = candidate();
  const record = { ...OF_B, seats: [2] };
  consultArbiter(step);
  answer(step, undefined, true);
  read(step, record);
  expect([read(step.at(6000), record), step.ring.arbitration.call?.isSwap]).toEqual([
    undefined,
    true,
  ]);
  answer(step, record);
  expect([14_999, 15_000].map((ms) => read(step.at(ms), record)?.coordinator)).toEqual([
    undefined,
    "a",
  ]);
});

test("a record that has vanished still counts as held, with its term and its tokens", () => {
  const step = candidate();
  read(step, OF_B);
  expect(read(step.at(10_000), undefined)).toBeUndefined();
  expect(step.ring.arbitration.leader).toMatchObject({ term: 4, ceiling: 1e9 });
});

test.for([
  [1249, undefined, "leader"],
  [1250, undefined, "leaderless"],
  [100, { ...OWN, run: 12 }, "leaderless"],
  [100, { ...OWN, term: 2 }, "leaderless"],
] as const)(
  "a leader continues only with its own record, or one that has just vanished (%#)",
  ([ms, record, role]) => {
    const step = leader();
    read(step.at(ms), record);
    expect(step.ring.role.type).toBe(role);
  },
);

test("commits need the voters of a swap in flight or in doubt, until a swap succeeds", () => {
  const step = leader();
  step.replicated.members = [...step.replicated.members, step.register("d"), step.register("e")];
  step.follower("e").version = 0;
  step.silence("c");
  keepLeaderRecord(step, step.lead);
  expect([...listedVoters(step)]).toEqual([1, 2, 3, 4]);
  answer(step, undefined, true);
  expect([...listedVoters(step)]).toEqual([1, 2, 3, 4]);
  step.silence("d");
  answer(step, read(step, OWN));
  expect([[...listedVoters(step)], step.ring.arbitration.inDoubt]).toEqual([[1, 2, 4], undefined]);
});

test("a swap confirms only the round and the ticks from before its start", () => {
  const step = leader();
  const { lead } = step;
  lead.round = 2;
  keepLeaderRecord(step, lead);
  lead.round = 3;
  lead.lastTickVersion = 2;
  Object.assign(step.replicated.position, { version: 2 });
  answer(step, proposalOf(step));
  expect([lead.confirmedRound, areTicksRecorded(lead)]).toEqual([2, false]);
  keepLeaderRecord(step, lead);
  answer(step, proposalOf(step));
  expect([lead.confirmedRound, areTicksRecorded(lead)]).toEqual([3, true]);
});

test.for([3000, 3001])("the record passes ticks on for three times their ttlMs: %i ms", (ms) => {
  const [step, heir] = [leader().at(0), candidate().at(ms)];
  step.grant("b", "tick:x");
  step.ring.memory.since = -200 as Instant;
  heir.ring.memory.heldUnder = "arbiter";
  inheritRecord(heir, { ...OWN, memory: recordTicks(step, 3) }, 500 as Instant);
  expect(heir.ring).toMatchObject({
    ticks: ms === 3000 ? [{ key: "tick:x" }] : [],
    memory: { since: 300 },
  });
});

test("a full record has the newest ticks, and covers no period", () => {
  const step = leader();
  for (let i = 0; i < 100; i++) step.grant("b", `tick:${i}`.padEnd(500));
  const { memoryMs, ticks } = recordTicks(step, 3);
  expect([memoryMs, ticks?.[1000]?.[0]?.trim()]).toEqual([undefined, "99"]);
});

test.for([
  "",
  "null",
  "{}",
  JSON.stringify({ ...OWN, seats: 1 }),
  JSON.stringify({ ...OWN, ceiling: "1" }),
])("a malformed record counts as held by an unknown leader: %s", (value) => {
  expect(readLeaderRecord(value)).toEqual(UNKNOWN_LEADER);
});

test("one call is in flight at a time, and the answer to an earlier call is ignored", () => {
  const step = candidate();
  consultArbiter(step);
  onArbiterAnswer(step, {
    type: "arbitrated",
    ring: "r",
    id: 0,
    record: undefined,
    hasFailed: false,
  });
  consultArbiter(step);
  expect(step.events).toHaveLength(1);
});

test("a lost swap elects no leader", () => {
  const step = candidate();
  expect(read(step, undefined)).toBeDefined();
  answer(step, undefined);
  expect(step.ring.role.type).toBe("leaderless");
});

test("after a failed swap, the leader pauses, and then reads", () => {
  const step = leader();
  step.lead.round = 2;
  keepLeaderRecord(step, step.lead);
  answer(step, undefined, true);
  keepLeaderRecord(step.at(349), step.lead);
  expect(step.ring.arbitration.call).toBeUndefined();
  keepLeaderRecord(step.at(350), step.lead);
  expect(step.ring.arbitration.call?.isSwap).toBe(false);
});

test.for<RingCase>([
  ["a transfer", campaignNow],
  ["the leader's exit", (step) => step.exit("b")],
])("after %s, only a listed voter takes over at once", ([, arrange]) => {
  for (const seats of [[1, 2], [2]]) {
    const step = candidate();
    step.ring.term = OF_B.term;
    arrange(step);
    expect(read(step, { ...OF_B, seats }) !== undefined).toBe(seats.includes(1));
  }
});

test("a node that has found a leader does not take over", () => {
  expect(read(candidate().following("b"), undefined)).toBeUndefined();
});

test.for([
  [0, 12_000],
  [1, 7000],
] as const)(
  "a successor waits by its leader's slower timing: after round %i, leases end at %i ms",
  ([round, endsAt]) => {
    const step = candidate();
    Object.assign(step.ring, {
      graceMs: 12_000,
      leasesEndAt: 7000,
      lastHeartbeat: { term: 4, round },
    });
    for (const ms of [0, 2999]) expect(read(step.at(ms), OF_B)).toBeUndefined();
    answer(step, read(step.at(3000), OF_B));
    expect(step.ring.role.lead?.inheritedEndAt).toBe(endsAt);
  },
);

test.for([false, true])(
  "a newcomer inherits a record's ticks, unless a member with a replicated state can go first: %s",
  (hasRival) => {
    const step = candidate().withoutState();
    const record = { ...OF_B, seats: [2], memory: { ticks: { 1000: ["x"] } } };
    read(step, record);
    if (hasRival) onStatus(step, "b", step.status("b"));
    answer(step, read(step.at(6000), record));
    expect(ticksOf(step.ring.replicated)).toMatchObject(hasRival ? [] : [{ key: "tick:x" }]);
  },
);

test("the answers of followers grant no lease without a swap", () => {
  const step = leader();
  for (const name of "abc") step.follower(name).round = 2;
  countRound(step, step.lead, 2);
  expect(step.lead.leasedRound).toBe(1);
});

test("each swap reserves tokens above the last token", () => {
  const step = leader();
  step.replicated.lastToken = OWN.ceiling;
  expect(read(step, OWN)?.ceiling).toBeGreaterThan(OWN.ceiling);
});

test("each change of the record restarts the wait for a takeover", () => {
  const step = candidate();
  for (const round of [1, 2, 3])
    expect(read(step.at(round * 2000), { ...OF_B, round })).toBeUndefined();
});

test.for<RingCase>([
  ["a silent voter", (step) => step.silence("c")],
  ["a new tick", ({ lead }) => (lead.lastTickVersion = 2)],
])("%s causes one swap without a new round", ([, arrange]) => {
  const step = leader();
  step.events.length = 0;
  arrange(step);
  keepLeaderRecord(step, step.lead);
  keepLeaderRecord(step, step.lead);
  expect(step.events).toMatchObject([
    { version: "v", value: expect.stringContaining('"coordinator":"a"') },
  ]);
});

test("a leader creates a vanished record without expecting its old version", () => {
  const step = leader();
  read(step, undefined);
  expect(step.events.at(-1)).toMatchObject({ version: undefined, value: expect.any(String) });
});

test("a record that is missing after an outage may have been held", () => {
  const step = candidate().withoutState();
  consultArbiter(step);
  answer(step, undefined, true);
  expect(read(step, undefined)).toBeUndefined();
});

test.for([
  [[2], false, true],
  [[], true, true],
  [[], false, false],
] as const)(
  "taking over the voters %j (with an old replicated state: %s) may lose commits: %s",
  ([seats, hasState, isLost]) => {
    const step = hasState ? candidate() : candidate().withoutState();
    const record = { ...OF_B, seats };
    answer(step, read(step, record) ?? read(step.at(6000), record));
    expect([
      step.eventsOf("ringMemoryLost").length,
      step.ring.replicated?.epoch?.adopts,
      step.ring.replicated?.epoch?.mergedIn,
      step.ring.memory.since,
    ]).toEqual([
      Number(isLost),
      isLost ? "none" : "undecided",
      isLost ? 0 : undefined,
      seats.length > 0 ? 6000 : -Infinity,
    ]);
  },
);

test("malformed ticks in a record are ignored", () => {
  const step = candidate();
  const ticks = { 0: ["a"], 1.5: ["b"], 1e12: ["c"], 1000: ["x", "y".repeat(513)] };
  inheritRecord(step, { ...OWN, memory: { ticks } }, step.now);
  expect(step.ring.ticks).toMatchObject([{ key: "tick:x" }]);
});

test.for([
  { degraded: "c", seats: [1, 2] },
  { degraded: "bc", seats: [1, 2, 3] },
  { degraded: "a", seats: [1, 2, 3] },
])("with $degraded degraded, the record lists $seats", ({ degraded, seats }) => {
  const step = leader();
  for (const name of degraded) step.degraded.add(name);
  expect(read(step, { ...OWN, memory: { memoryMs: 1 } })?.seats).toEqual(seats);
});

test("a record that lacks ticks keeps its degraded voters", () => {
  const step = leader();
  step.degraded.add("c");
  expect(read(step, OWN)?.seats).toEqual([1, 2, 3]);
});

const OF_LONE_B = { ...OF_B, seats: [2], memory: { memoryMs: 1 } };

function contests(arrange: RingCase[1], record: LeaderRecord = OF_LONE_B): boolean {
  const step = candidate();
  step.degraded.add("b");
  arrange(step.at(6000));
  read(step, record);
  return JSON.stringify(step.events).includes("isContested");
}

test("a candidate contests a degraded leader's record only if that has all ticks", () => {
  expect(contests(() => {})).toBe(true);
  expect(contests(() => {}, { ...OF_LONE_B, memory: {} })).toBe(false);
});

test.for<RingCase>([
  ["the leader is healthy", (step) => step.degraded.clear()],
  ["it is degraded too", (step) => step.degraded.add("a")],
  ["its lease may still last", (step) => step.at(5999)],
  ["the record is not renewed", (step) => [read(step.at(5000), OF_LONE_B), step.at(6000)]],
  ["the ring is a map's", (step) => Object.assign(step.ring, { kind: "map" })],
])("a candidate does not contest if %s", ([, arrange]) => {
  expect(contests(arrange)).toBe(false);
});

test("a contested leader resigns only without followers, and returns if no member takes over", () => {
  const step = leader();
  const record = { ...OWN, isContested: true };
  answer(step, read(step, record));
  expect(step.ring.role.type).toBe("leader");
  for (const name of "bc") step.silence(name);
  read(step.at(1000), record);
  expect(step.ring.role.type).toBe("leaderless");
  expect([24_999, 25_000].map((ms) => read(step.at(ms), record)?.round)).toEqual([undefined, 0]);
});

test.for([
  { leaderIs: "leaving", isAnswered: true },
  { leaderIs: "leaving", isAnswered: false },
  { leaderIs: "degraded", isAnswered: true },
])("a transfer waits for the swap in flight, for at most two heartbeats: %j", (row) => {
  const step = leader();
  const transfersAt = (ms: number): number => {
    advanceLeader(step.at(ms), step.lead);
    return step.sent().filter((one) => "type" in one && one.type === "takeOver").length;
  };
  const proposal = read(step, OWN);
  if (row.leaderIs === "degraded") step.degraded.add("a");
  else step.ring.reported = { ...step.ring.reported, isEligible: false };
  markDue(step.lead);
  expect(transfersAt(200)).toBe(0);
  expect(step.lead.reviewAt).toBeLessThanOrEqual(1100);
  if (row.isAnswered) answer(step, proposal);
  else expect(transfersAt(1099)).toBe(0);
  expect(transfersAt(row.isAnswered ? 200 : 1100)).toBe(1);
  expect(step.ring.arbitration.call === undefined).toBe(row.isAnswered);
});

test("a leader sends the confirmed leases before it transfers leadership", () => {
  const step = leader();
  step.follower("b").granted = 50;
  step.ring.reported = { ...step.ring.reported, isEligible: false };
  step.sent();
  transferLeadership(step, step.lead, step.replicated);
  expect(step.sent()).toMatchObject([
    { to: "b", type: "heartbeat", stamp: 50 },
    { type: "takeOver" },
  ]);
});

test("a leaving leader transfers its leadership as soon as the record lists a successor", () => {
  const step = new LedRing("arbiter", "ab");
  step.lead.heartbeatAt = 500 as Instant;
  const proposal = read(step, { ...OWN, seats: [1] });
  step.ring.reported = { ...step.ring.reported, isEligible: false };
  answer(step, proposal);
  advanceLeader(step, step.lead);
  expect(step.sentTo("b")).toContainEqual(expect.objectContaining({ type: "takeOver" }));
});

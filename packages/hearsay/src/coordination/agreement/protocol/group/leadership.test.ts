import { expect, test } from "vitest";
import type { Instant } from "../../../../core/kernel/index.ts";
import { areTicksRecorded } from "../arbiter/arbitration.ts";
import { takenTick, ticksOf } from "../grants/tick-memory.ts";
import type { ElectionResult } from "../recovery/recovery.ts";
import { DRAWS_PER_MS } from "../ring-state.ts";
import type { LeaderState } from "../leader-state.ts";
import { LedRing, SAMPLE_RECORD } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import type { RingStatus } from "../wire.ts";
import { CHECKPOINTS_KEY, checkpointsOf } from "../consensus/checkpoints.ts";
import { publish, winElection, witnessesOf } from "./leadership.ts";
import { NO_POSITION, placeholderOf, setRecord, snapshotOf } from "../replicated-state.ts";

const LOST = { type: "recovered", loss: { cause: "restarted", names: ["b", "c"] } } as const;
const EPOCH = { id: 7, adopts: "all" } as const;

function win(
  step: LedRing,
  result: ElectionResult,
  votes: Record<string, Partial<RingStatus>> = {},
): LeaderState {
  step.leaderless().at(100).ring.term = 2;
  winElection(step, step.election({ a: {}, ...votes }), result);
  return step.ring.role.lead!;
}

test("a new leader respects the longest lease that a voter reports, and its own token floor", () => {
  const step = new LedRing();
  step.ring.floor = 500;
  expect(
    win(
      step,
      { type: "elected" },
      { b: { leasesMs: 900 }, c: { leasesMs: 300, position: NO_POSITION } },
    ),
  ).toMatchObject({ inheritedEndAt: 1000, grantsAt: 400, floor: 500 });
});

test("a new leader continues its predecessor's joint consensus and open ticks", () => {
  const step = new LedRing();
  const prior = step.replicated.members.slice(1);
  step.replicated.prior = prior;
  step.grant("b", "tick:x");
  const lead = win(step, { type: "elected" });
  expect(step.ring).toMatchObject({
    isCommitted: false,
    replicated: { prior, lastToken: 100, position: { term: 2, version: 2 } },
  });
  expect([areTicksRecorded(lead), [...lead.openGrants]]).toEqual([false, ["tick:x"]]);
});

test("a published tick waits for the arbiter's record", () => {
  const step = new LedRing("arbiter");
  publish(step, step.lead, step.change({ grants: [step.grant("b", "tick:x")] }));
  expect(areTicksRecorded(step.lead)).toBe(false);
});

test("a new ring consists of its eligible supporters, sorted by name, and has their ticks", () => {
  const step = new LedRing().withoutState();
  win(
    step,
    { type: "bootstrapped", loss: undefined },
    {
      c: { ticks: [takenTick("tick:x", 1000)] },
      b: {},
      d: { settings: { ...step.ring.reported, isEligible: false } },
      e: { isVote: false },
    },
  );
  expect(step.ring.replicated?.members).toMatchObject(
    ["a", "b", "c"].map((name) => ({ name, settledWeight: 1 })),
  );
  expect(ticksOf(step.ring.replicated)).toMatchObject([{ key: "tick:x" }]);
});

test.for([
  [0, "undecided"],
  [9, "none"],
] as const)(
  "a ring bootstrapped with the former voter id %i adopts stored rows: %s",
  ([id, adopts]) => {
    const step = new LedRing().withoutState();
    step.ring.formerVoterId = id;
    win(step, { type: "bootstrapped", loss: undefined });
    expect(step.ring.replicated?.epoch?.adopts).toBe(adopts);
  },
);

test("after a recovery, absent members lose their votes, and keep their keys until all leases have ended", () => {
  const step = new LedRing();
  expect(win(step, LOST, { b: { voterId: 9 }, d: {} }).inheritedEndAt).toBe(6100);
  expect(step.ring.replicated?.members).toMatchObject([
    { isVoter: true },
    { voterId: 9 },
    { isVoter: false },
    { name: "d", settledWeight: 0 },
  ]);
});

test("a loss of commits is reported, and renews the epoch, the tokens and the tick memory", () => {
  const step = new LedRing();
  step.replicated.epoch = EPOCH;
  step.grant("b", "lock:x");
  expect(win(step, LOST).grantsAt).toBe(100);
  expect(step.eventsOf("ringMemoryLost")).toMatchObject([LOST.loss]);
  expect(step.ring).toMatchObject({
    memory: { since: 100 },
    replicated: { epoch: { adopts: "none", mergedIn: 0 } },
  });
  expect(step.ring.replicated?.grants.get("lock:x")?.token).toBeGreaterThan(100 * DRAWS_PER_MS);
});

test("a recovery without a loss keeps the epoch, and moves tokens to the clock", () => {
  const step = new LedRing();
  step.replicated.epoch = EPOCH;
  win(step, { ...LOST, loss: undefined });
  expect(step.ring.replicated?.epoch).toEqual(EPOCH);
  expect(step.ring.replicated?.lastToken).toBeGreaterThan(100 * DRAWS_PER_MS);
});

test.for<RingCase>([
  ["the leader has no lease", ({ ring }) => (ring.leaseUntil = undefined)],
  [
    "a member has external work",
    ({ replicated }) => Object.assign(replicated.members[2]!.process!, { hasExternalWork: true }),
  ],
])("after a loss, grants wait for all leases if %s", ([, arrange]) => {
  const step = new LedRing();
  arrange(step);
  expect(win(step, LOST).grantsAt).toBe(6100);
});

test.for([
  [7, "all"],
  [8, "none"],
] as const)(
  "a ring of epoch 7 continues a later copy of epoch %i with its records, and adopts %s",
  ([epoch, adopts]) => {
    const step = new LedRing();
    const prior = step.replicated.members;
    Object.assign(step.replicated, { members: [], prior, epoch: EPOCH });
    const position = { ...step.replicated.position, version: 8 };
    win(step, {
      type: "resumed",
      predecessor: {
        position,
        epoch,
        successors: { term: 1, names: [] },
        records: [SAMPLE_RECORD],
      },
    });
    expect(snapshotOf(step.ring.replicated!)).toMatchObject({
      prior,
      position: { historyId: 5, version: 9 },
      origin: { position, term: 2 },
      records: [SAMPLE_RECORD],
      epoch: { adopts, mergedIn: 0 },
    });
  },
);

test("a recovery merges the rows of a rival ring that has yielded", () => {
  const step = new LedRing();
  step.replicated.epoch = EPOCH;
  win(step, { ...LOST, loss: undefined }, { d: { position: NO_POSITION, formerVoterId: 9 } });
  expect(step.ring.replicated?.epoch?.mergedIn).toBe(0);
});

test("a recovery without the store moves the checkpoint from the records to the epoch", () => {
  const step = new LedRing();
  setRecord(step.replicated, { key: CHECKPOINTS_KEY, value: new TextEncoder().encode("s.1 ") });
  win(step, { ...LOST, loss: undefined });
  expect([
    checkpointsOf(step.ring.replicated!).base,
    step.ring.replicated?.epoch?.checkpoint,
  ]).toEqual(["", "s.1"]);
});

test("witnesses are active voters, and name no process whose vote is on a disk", () => {
  const step = new LedRing("majority", "ab");
  Object.assign(step.replicated.members[1]!.process!, { hasDisk: true });
  step.replicated.members = [
    ...step.replicated.members,
    placeholderOf(step.register("c")),
    { ...step.register("d"), isVoter: false },
  ];
  expect(witnessesOf(step)).toEqual({
    witnesses: ["a", "b"],
    processes: ["a", ""],
    wantsVoters: false,
  });
});

test.for([
  ["the clock", 60_000, 70_000],
  ["the clock", 70_000, 70_000],
  ["a second above that floor", 80_000, 81_000],
] as const)(
  "after a long halt, tokens continue from %s if a restarted voter reports the floor %i",
  ([, floorMs, expectedMs]) => {
    const step = new LedRing();
    step.leaderless().ring.leaderlessSince = 10_000 as Instant;
    step.at(70_000).ring.term = 2;
    const restarted = { position: NO_POSITION, floor: floorMs * DRAWS_PER_MS };
    winElection(step, step.election({ a: {}, b: restarted }), LOST);
    expect(step.ring.replicated?.lastToken).toBe(expectedMs * DRAWS_PER_MS);
  },
);

test.for([
  { ring: "new", hasExternalWork: true, startedAt: 0, grantsAt: 5000 },
  { ring: "new", hasExternalWork: true, startedAt: -5000, grantsAt: 100 },
  { ring: "new", hasExternalWork: false, startedAt: 0, grantsAt: 100 },
  { ring: "running", hasExternalWork: true, startedAt: 0, grantsAt: 5000 },
  { ring: "running", hasExternalWork: true, startedAt: 50, grantsAt: 100 },
])(
  "with external work, a ring that is newer than its leader waits for the leader's first lease period: %j",
  ({ ring, hasExternalWork, startedAt, grantsAt }) => {
    const step = ring === "new" ? new LedRing().withoutState() : new LedRing();
    step.cluster.startedAt = startedAt as Instant;
    const process = { id: "b", hasDisk: false, hasExternalWork };
    const b = { settings: { ...step.ring.reported, process } };
    const result = { type: ring === "new" ? "bootstrapped" : "elected", loss: undefined } as const;
    expect(win(step, result, { b }).grantsAt).toBe(grantsAt);
  },
);

test.for([
  [true, 100 * DRAWS_PER_MS],
  [false, 0],
] as const)(
  "tokens jump to the clock only after a restart from disk: %s",
  ([isRestored, floor]) => {
    const step = new LedRing();
    step.ring.floor = 0;
    if (isRestored) Object.assign(step.ring, { run: 999, committed: undefined });
    expect(win(step, { type: "elected" }, { b: {} }).floor).toBe(floor);
  },
);

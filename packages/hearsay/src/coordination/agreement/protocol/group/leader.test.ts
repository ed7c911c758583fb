import { expect, test } from "vitest";
import { NEVER } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import { UNKNOWN_LEADER } from "../arbiter/arbiter-calls.ts";
import { onArbiterAnswer } from "./arbiter-answers.ts";
import { isSilent } from "../consensus/follower-quorums.ts";
import { takenTick } from "../grants/tick-memory.ts";
import { onRingCommand, onRingMessage } from "../ring-inputs.ts";
import { LedRing, SAMPLE_RECORD } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import type { Accepted, RingRegistration } from "../wire.ts";
import { CHECKPOINTS_KEY } from "../consensus/checkpoints.ts";
import { advanceLeader, dropFollower, onFollowerMessage } from "./leader.ts";
import { setRecord } from "../replicated-state.ts";
import { becomeLeaderless } from "./roles.ts";

const HEAD = { ring: "r", term: 1 };
const CLOSING = { isEligible: false, weight: 1, isClosing: true };

/** Does the leader's work, without heartbeats. */
function work(step: LedRing): void {
  step.lead.heartbeatAt = NEVER;
  advanceLeader(step, step.lead);
}

function write(step: LedRing, id = 1): void {
  onRingCommand(step, { type: "record", ring: "r", id, records: [SAMPLE_RECORD] });
  work(step);
}

function accept(step: LedRing, names: string, more: Partial<Accepted> = {}): void {
  for (const name of names)
    onFollowerMessage(step, step.lead, name, {
      ...HEAD,
      type: "accepted",
      version: 2,
      round: 0,
      stamp: 0,
      ...more,
    });
  work(step);
}

function enrol(step: LedRing, more: Partial<RingRegistration>): void {
  onFollowerMessage(step, step.lead, "b", {
    ...HEAD,
    type: "enrol",
    voterId: 2,
    run: 12,
    settings: step.ring.reported,
    id: 1,
    floor: 0,
    strangersFloor: 0,
    stamp: 0,
    claims: [],
    ticks: [],
    ...more,
  });
}

function close(step: LedRing, name: string): void {
  if (name === "a") step.ring.reported = CLOSING;
  onFollowerMessage(step, step.lead, name, { ...HEAD, type: "wish", settings: CLOSING });
  work(step);
}

test.for([
  ["abc", "a", "b"],
  ["abc", "bc", "a"],
  ["ab", "a", "b"],
  ["abcd", "ab", "c"],
  ["abcde", "ab", "e"],
] as const)(
  "among %s, a write that %s accepted is acknowledged only after %s",
  ([names, first, last]) => {
    const step = new LedRing("majority", names);
    write(step);
    accept(step, first);
    expect(step.eventsOf("recorded")).toEqual([]);
    accept(step, last);
    expect(step.eventsOf("recorded")).toMatchObject([{ id: 1, isCommitted: true }]);
  },
);

test("the older of two voters commits alone if the other voter is silent", () => {
  const step = new LedRing("majority", "ab");
  write(step);
  step.silence("b");
  accept(step, "a");
  expect(step.eventsOf("recorded")).toHaveLength(1);
});

test("writes that arrive during a change share the next change", () => {
  const step = new LedRing();
  for (const id of [1, 2, 3]) write(step, id);
  accept(step, "ab");
  expect(step.eventsOf("recorded")).toMatchObject([{ id: 1 }]);
  accept(step, "ab", { version: 3 });
  expect(step.eventsOf("recorded")).toMatchObject([{ id: 1 }, { id: 2 }, { id: 3 }]);
});

test("a write without records needs a quorum too", () => {
  const step = new LedRing();
  onRingCommand(step, { type: "record", ring: "r", id: 1, records: [] });
  work(step);
  expect(step.sentTo("b")).toMatchObject([{ type: "publish" }]);
});

test("a batch of writes commits its last epoch", () => {
  const step = new LedRing();
  for (const id of [1, 2])
    onRingCommand(step, {
      type: "record",
      ring: "r",
      id,
      records: [],
      epoch: { id, adopts: "none" },
    });
  write(step, 3);
  expect(step.replicated.epoch?.id).toBe(2);
});

test("a leader that resigns fails the writes that are in flight, queued or new", () => {
  const step = new LedRing();
  for (const id of [1, 2, 3]) {
    write(step, id);
    if (id === 2) becomeLeaderless(step);
  }
  expect(step.eventsOf("recorded")).toMatchObject(
    [1, 2, 3].map((id) => ({ id, isCommitted: false })),
  );
});

test("a leader publishes nothing while only a minority answers", () => {
  const step = new LedRing();
  step.lead.heartbeats = 4;
  for (const name of "bc") step.silence(name);
  write(step);
  expect(step.sent()).toEqual([]);
  accept(step, "b", { version: 1 });
  expect(step.sentTo("b")).toMatchObject([{ type: "heartbeat" }, { type: "publish" }]);
});

test.for([
  ["b", false, "leader"],
  ["bc", true, "leader"],
  ["bc", false, "leaderless"],
] as const)(
  "after the exit of %s (with disks: %s), the leader's role is %s",
  ([names, hasDisk, role]) => {
    const step = new LedRing();
    for (const { process } of step.replicated.members) Object.assign(process!, { hasDisk });
    for (const name of names) step.exit(name);
    write(step);
    expect(step.ring.role.type).toBe(role);
  },
);

test.for<RingCase>([
  ["nothing", () => {}],
  ["a lease", ({ ring }) => (ring.leaseUntil = undefined)],
  ["a recorded tick", ({ lead }) => (lead.lastTickVersion = 2)],
  ["a listed voter", ({ lead }) => lead.followers.delete("c")],
])("with an arbiter, a write commits only if it lacks nothing: it lacks %s", ([lack, arrange]) => {
  const step = new LedRing("arbiter");
  step.ring.arbitration.leader = { ...UNKNOWN_LEADER, seats: [1, 2, 3] };
  write(step);
  accept(step, "ab");
  arrange(step);
  accept(step, "c");
  expect(step.ring.isCommitted).toBe(lack === "nothing");
});

test("a follower that registers gets the replicated state if it lacks it, and a commit only if there was one", () => {
  const step = new LedRing();
  enrol(step, {});
  enrol(step, { id: 9 });
  expect(step.sent()).toMatchObject([
    { type: "commit" },
    { change: { baseId: 0 } },
    { type: "commit" },
  ]);
  write(step);
  step.sent();
  enrol(step, {});
  expect([step.sent(), step.follower("b").version]).toMatchObject([[{ type: "publish" }], 0]);
});

test("registrations add their ticks, and never lower a token floor", () => {
  const step = new LedRing();
  const ticks = [takenTick("tick:x", 1000)];
  step.lead.closed.add("b");
  enrol(step, { floor: 300, strangersFloor: 200, ticks });
  enrol(step, {});
  expect(step.lead).toMatchObject({
    floor: 300,
    strangersFloor: 200,
    offeredTicks: ticks,
    isDue: true,
    extraRoundAt: 0,
    closed: new Set(),
  });
});

test("a claim keeps its place in the queue under a new leader, and its release passes the lock on", () => {
  const step = new LedRing();
  const claim = step.claim("c", "lock:x");
  enrol(step.at(100), { claims: [{ ...claim, waitedMs: 101 }] });
  work(step);
  accept(step, "abc");
  expect(step.replicated.grants.get("lock:x")?.run).toBe(12);
  onFollowerMessage(step, step.lead, "b", { ...HEAD, type: "release", id: 1 });
  work(step);
  expect(step.replicated.grants.get("lock:x")?.run).toBe(13);
});

test("an answer neither undoes an earlier answer nor confirms the future", () => {
  const step = new LedRing().at(100);
  step.lead.round = 3;
  accept(step, "b", { version: 1, round: 9, readStamp: 100 });
  accept(step, "b", { version: 0, round: 1, readStamp: 101, stamp: 7 });
  expect(step.follower("b")).toMatchObject({
    version: 1,
    round: 3,
    readStamp: 100,
    latest: { stamp: 7, at: 100 },
  });
});

test.for([
  [1, "", 1, "leader"],
  [2, "c", 1, "leaderless"],
  [2, "", 1, "candidate"],
  [2, "a", 1, "candidate"],
  [2, "", 0, "leaderless"],
] as const)(
  "a status of term %i with the leader '%s' makes a leader with %i commits %s",
  ([term, leaderName, commits, role]) => {
    const step = new LedRing();
    step.lead.committedVersion = commits;
    onRingMessage(step, "b", step.status("b", { term, leaderName }));
    expect(step.ring.role.type).toBe(role);
  },
);

test("the leader announces itself to a member that has lost it", () => {
  const step = new LedRing();
  onRingMessage(step, "b", step.status("b", { attempt: 0 }));
  expect(step.sentTo("b")).toMatchObject([{ type: "announce" }]);
});

test("a member without the ring open counts as silent at once", () => {
  const step = new LedRing();
  onRingMessage(step, "b", step.status("b", { rule: "" }));
  expect(isSilent(step, step.lead, step.replicated.members[1]!)).toBe(true);
});

test("the leader polls a dropped follower, and remembers its lease until the lease ends", () => {
  const step = new LedRing();
  step.lead.leasesEndAt.set(12, 51 as Instant).set(99, 50 as Instant);
  dropFollower(step, step.lead, "b");
  work(step.at(50));
  expect([step.sentTo("b")[0], step.inquiries, [...step.lead.leasesEndAt.keys()]]).toMatchObject([
    { type: "canvass" },
    ["b"],
    [12],
  ]);
});

test("a closing follower gets its farewell after its removal is committed, and outsiders learn the new voters", () => {
  const step = new LedRing();
  close(step, "c");
  expect(step.sentTo("c")).toMatchObject([{ change: { removed: [13] } }]);
  accept(step, "ab");
  expect(step.sentTo("c")).toMatchObject([
    { type: "commit" },
    { type: "farewell" },
    { witnesses: ["a", "b"] },
  ]);
});

test("a restarted voter gets no farewell while the view counts on its vote", () => {
  const step = new LedRing();
  step.follower("c").run = 23;
  close(step, "c");
  expect(step.sentTo("c")).toMatchObject([{ type: "publish" }]);
});

test("a closing leader transfers leadership to the youngest member", () => {
  const step = new LedRing();
  close(step, "a");
  expect([step.sent(), step.ring.role.type]).toMatchObject([
    [{ to: "c", type: "takeOver" }],
    "leaderless",
  ]);
});

test.for<RingCase>([
  ["is silent", (step) => step.silence("c")],
  ["is behind", (step) => (step.follower("c").version = 0)],
  ["is closing", (step) => step.configure("c", CLOSING)],
  [
    "the arbiter does not list",
    ({ ring }) => {
      ring.rule = "arbiter";
      ring.arbitration.leader = { ...UNKNOWN_LEADER, seats: [1, 2] };
    },
  ],
])("leadership does not go to a member that %s", ([, arrange]) => {
  const step = new LedRing();
  arrange(step);
  close(step, "a");
  expect(step.sent()).toMatchObject([{ to: "b", type: "takeOver" }]);
});

test.for<RingCase>([
  ["has returned a tick", (step) => step.grant("a", "tick:x")],
  ["has a queued write", ({ lead }) => lead.writes.push({ id: 1, records: [], epoch: undefined })],
  [
    "is the older of two voters",
    ({ replicated }) => (replicated.members = replicated.members.slice(0, 2)),
  ],
])("a closing leader that %s publishes before it transfers leadership", ([, arrange]) => {
  const step = new LedRing();
  arrange(step);
  close(step, "a");
  expect(step.sentTo("b")).toMatchObject([{ type: "publish" }]);
});

test("a closing leader reports the quorum of the previous view once", () => {
  const step = new LedRing("majority", "ab");
  close(step, "a");
  accept(step, "a");
  work(step);
  expect(step.sentTo("b")).toMatchObject([
    { type: "publish" },
    { type: "commit", isPriorOnly: true },
  ]);
});

test("a closing leader reports no quorum that the previous view has not given", () => {
  const step = new LedRing();
  step.grant("a", "tick:x");
  close(step, "a");
  accept(step, "a");
  expect(step.sentTo("b")).toMatchObject([{ type: "publish" }]);
});

test.for<RingCase>([
  ["records", ({ replicated }) => setRecord(replicated, SAMPLE_RECORD)],
  ["ticks", (step) => step.grant("a", "tick:x", { isTaken: true })],
])("the last member of a ring with %s waits one heartbeat for a successor", ([, arrange]) => {
  const step = new LedRing("majority", "a");
  step.register("b");
  step.lead.followers.delete("b");
  arrange(step);
  close(step, "a");
  expect([
    step.replicated.members.length,
    step.lead.reviewAt,
    step.sentTo("b").at(-1),
  ]).toMatchObject([1, 500, { type: "canvass" }]);
  work(step.at(500));
  accept(step, "a");
  expect(step.sentTo("b")).toMatchObject([{ hasEnded: true, lastToken: 100 }]);
});

test("a ring that ends passes its ticks to a member with another policy", () => {
  const step = new LedRing("majority", "a");
  step.register("b");
  step.lead.followers.delete("b");
  step.grant("a", "tick:x", { isTaken: true });
  close(step, "a");
  onRingMessage(step, "b", step.status("b", { rule: "all" }));
  work(step);
  accept(step, "a");
  expect(step.sentTo("b").at(-1)).toMatchObject({ hasEnded: true, ticks: [{ key: "tick:x" }] });
});

test("a try is refused once the holder has answered, and an ordinary claim keeps waiting", () => {
  const step = new LedRing();
  step.claim("b", "lock:x");
  step.grant("b", "lock:x");
  const claim = { ...step.claim("c", "lock:x"), id: 2, isTry: true, waitedMs: 0 };
  onFollowerMessage(step, step.lead, "c", { ...HEAD, type: "claim", claim });
  work(step);
  work(step);
  accept(step, "b", { version: 1, round: 1 });
  expect(step.sentTo("c")).toMatchObject([{ type: "heartbeat" }, { type: "refusal", id: 2 }]);
});

test("a released lock leaves the replicated state and the leader's index", () => {
  const step = new LedRing();
  step.grant("b", "lock:x");
  write(step);
  expect([step.replicated.grants.size, step.lead.openGrants.size]).toEqual([0, 0]);
});

test("with an arbiter, a ring ends only after the record lists no voter", () => {
  const step = new LedRing("arbiter", "a");
  const { arbitration } = step.ring;
  arbitration.leader = { ...UNKNOWN_LEADER, seats: [1] };
  close(step, "a");
  accept(step, "a");
  expect([step.ring.role.type, arbitration.call?.leader?.seats]).toEqual(["leader", []]);
  const record = { version: "v", value: JSON.stringify(arbitration.call?.leader) };
  onArbiterAnswer(step, { type: "arbitrated", ring: "r", id: 1, record, hasFailed: false });
  work(step);
  expect(step.ring.replicated).toBeUndefined();
});

test("a leader without the store transfers leadership to a member with the store", () => {
  const step = new LedRing();
  setRecord(step.replicated, { key: CHECKPOINTS_KEY, value: new TextEncoder().encode("s.1 ") });
  step.configure("b", { kept: "s.1" });
  step.lead.isDue = true;
  work(step);
  expect(step.sent()).toMatchObject([{ to: "b", type: "takeOver" }]);
});

test("taken ticks and the locks of other members do not delay a transfer", () => {
  const step = new LedRing();
  step.grant("a", "tick:x", { isTaken: true });
  step.grant("b", "lock:x");
  close(step, "a");
  expect(step.sent()).toMatchObject([{ type: "takeOver" }]);
});

test("only the followers that do not get a contended lock may get the change late", () => {
  const step = new LedRing();
  step.grant("a", "lock:x");
  step.claim("c", "lock:x");
  write(step);
  expect(step.ring.outbox.filter(({ mayWait }) => mayWait)).toMatchObject([{ to: "b" }]);
});

test("no follower commits a change of the view by itself", () => {
  const step = new LedRing();
  close(step, "c");
  expect(step.sentTo("b")).toMatchObject([{ completesQuorum: undefined }]);
});

test("a leader resigns after four heartbeats without a quorum", () => {
  const step = new LedRing();
  for (const ms of [0, 500, 1000, 1500, 1999]) advanceLeader(step.at(ms), step.lead);
  expect(step.ring.role.type).toBe("leader");
  advanceLeader(step.at(2000), step.lead);
  expect(step.ring.role.type).toBe("leaderless");
});

import { expect, test } from "vitest";
import { makePromise } from "../grants/follower-leases.ts";
import { addClaim } from "../grants/own-claims.ts";
import { keepTicks, takenTick } from "../grants/tick-memory.ts";
import { onRingCommand } from "../ring-inputs.ts";
import { LedRing, SAMPLE_RECORD } from "../test/led-ring.ts";
import { enterTerm, markRecordsReported } from "../consensus/acceptor.ts";
import { CHECKPOINTS_KEY } from "../consensus/checkpoints.ts";
import { onAnnounce, onLeaderMessage, reportRecords } from "./follower.ts";
import { setRecord, viewsOf } from "../replicated-state.ts";
import type { ReplicatedChange } from "../replicated-state.ts";

const HEAD = { ring: "r", term: 1 };
const COMMIT = { ...HEAD, type: "commit", version: 2, isPriorOnly: false } as const;
const HEARTBEAT = {
  ...HEAD,
  type: "heartbeat",
  round: 7,
  stamp: 100,
  version: 1,
  leaseMs: 5000,
  graceMs: 6000,
} as const;
const HOLDER = { run: 12, process: "b", graceMs: 1200 };

function receive(
  step: LedRing,
  more: Partial<ReplicatedChange> = {},
  completesQuorum = false,
): void {
  onLeaderMessage(step, "b", {
    ...HEAD,
    type: "publish",
    change: step.change(more),
    completesQuorum,
  });
}

test("a node stores a new leader's term, and registers with its claims, floors and ticks", () => {
  const step = new LedRing().leaderless();
  step.hold("lock:x");
  const memory = { floor: 9, strangersFloor: 8, ticks: [takenTick("tick:x", 1000)] };
  Object.assign(step.ring, memory);
  onAnnounce(step.at(100), "b", step.announcement({ memoryMs: 40 }));
  expect(step.ring).toMatchObject({
    term: 2,
    campaignAt: 1700,
    memory: { since: 60 },
    outbox: [{ count: 1 }],
  });
  expect(step.sentTo("b")).toMatchObject([
    { type: "enrol", id: 1, stamp: 100, ...memory, claims: [{ token: 100, waitedMs: 100 }] },
  ]);
});

test("a node that finds a leader waits for no other member", () => {
  const step = new LedRing().leaderless();
  Object.assign(step.ring, {
    awaited: ["c"],
    obstacle: { type: "noList" },
    starting: ["c"],
    unanswered: new Set("c"),
  });
  onAnnounce(step, "b", step.announcement());
  expect(step.ring).toMatchObject({
    awaited: undefined,
    obstacle: undefined,
    starting: [],
    unanswered: new Set(),
  });
});

test.for([1, 2])("only the leader of a later term ends a promise of term 1: term %i", (term) => {
  const step = new LedRing().leaderless();
  makePromise(step, HOLDER, 1);
  onAnnounce(step, "b", step.announcement({ term }));
  expect(step.ring.promise === undefined).toBe(term === 2);
});

test.for([
  ["b", 1, "b"],
  ["d", 1, "c"],
  ["d", 2, "d"],
  ["b", 0, "c"],
] as const)(
  "if %s announces term %i, a follower of c in term 1 follows %s",
  ([from, term, leader]) => {
    const step = new LedRing().following("c");
    onAnnounce(step, from, step.announcement({ term }));
    expect(step.ring.role.leader).toBe(leader);
  },
);

test.for([
  [4, 0, true],
  [6, 5999, false],
  [6, 6000, true],
] as const)(
  "history 5 yields to history %i after %i ms without a leader: %s",
  ([historyId, ms, yields]) => {
    const step = new LedRing().leaderless();
    onAnnounce(step.at(ms), "b", step.announcement({ historyId }));
    expect([step.ring.replicated === undefined, step.ring.role.leader === "b"]).toEqual([
      yields,
      yields,
    ]);
  },
);

test.for([{ term: 0 }, { historyId: 6 }])(
  "a leader announces itself to a rival with %o",
  (more) => {
    const step = new LedRing();
    onAnnounce(step, "b", step.announcement(more));
    expect(step.sentTo("b")).toMatchObject([{ type: "announce", term: 1 }]);
  },
);

test.for([
  [{ term: 1 }, true],
  [{ term: 0 }, false],
  [{ historyId: 4 }, false],
] as const)(
  "the end of a ring with %o discards an outdated state, and reports the loss: %s",
  ([more, ends]) => {
    const step = new LedRing().leaderless();
    setRecord(step.replicated, SAMPLE_RECORD);
    onAnnounce(step, "b", step.announcement({ ...more, hasEnded: true }));
    expect([
      step.ring.replicated === undefined,
      step.eventsOf("ringMemoryLost").length > 0,
    ]).toEqual([ends, ends]);
  },
);

test("a follower accepts a change after storing it, and reports its records once, after the commit", () => {
  const step = new LedRing().following("b");
  markRecordsReported(step.ring);
  receive(step.at(100), { records: [SAMPLE_RECORD] });
  reportRecords(step);
  expect(step.ring).toMatchObject({
    leasesEndAt: 6100,
    outbox: [{ count: 1, message: { type: "accepted", version: 2 } }],
  });
  expect(step.events).toEqual([]);
  onLeaderMessage(step, "b", COMMIT);
  reportRecords(step);
  expect(step.events).toMatchObject([
    { type: "recordsChanged", records: [SAMPLE_RECORD], isWhole: false },
  ]);
});

test("a snapshot replaces the replicated state, and all records except the checkpoints are reported", () => {
  const step = new LedRing().following("b");
  markRecordsReported(step.ring);
  setRecord(step.replicated, { ...SAMPLE_RECORD, key: "old" });
  const { members } = step.replicated;
  const prior = [...members, step.register("d")];
  receive(step, {
    baseId: 0,
    members,
    prior,
    records: [SAMPLE_RECORD, { ...SAMPLE_RECORD, key: CHECKPOINTS_KEY }],
  });
  expect(step.ring.committed).toEqual(prior);
  onLeaderMessage(step, "b", COMMIT);
  expect(step.eventsOf("recordsChanged")).toMatchObject([
    { records: [SAMPLE_RECORD], isWhole: true },
  ]);
});

test("a follower that has missed a change registers again", () => {
  const step = new LedRing().following("b");
  receive(step, { baseId: 9 });
  expect(step.sent()).toMatchObject([{ type: "enrol", id: 1 }]);
});

test("a follower ignores a change of another term", () => {
  const step = new LedRing().following("b");
  receive(step, { position: { historyId: 5, term: 2, version: 2, id: 2 } });
  expect(step.sent()).toEqual([]);
});

test("the leader's snapshot replaces another side's replicated state of the same version", () => {
  const step = new LedRing("all");
  receive(step.following("b"), { baseId: 0, position: { ...step.replicated.position, id: 9 } });
  expect(step.ring.replicated?.position.id).toBe(9);
});

test("a follower that completes the quorum commits that change, and no later change", () => {
  const step = new LedRing().following("b");
  receive(step, {}, true);
  expect(step.ring.isCommitted).toBe(true);
  receive(step, { baseId: 2, position: { historyId: 5, term: 1, version: 3, id: 3 } });
  receive(step, {}, true);
  expect(step.ring.isCommitted).toBe(false);
});

test.for([
  ["c", {}],
  ["b", { version: 1 }],
  ["b", { version: 3 }],
  ["b", { term: 0 }],
  ["b", { term: 2 }],
  ["b", { isPriorOnly: true }],
] as const)("a commit from %s with %o does not commit b's change", ([from, more]) => {
  const step = new LedRing().following("b");
  receive(step);
  onLeaderMessage(step, from, { ...COMMIT, ...more });
  expect(step.ring.isCommitted).toBe(false);
});

test("a follower with the replicated state of an earlier term ignores commits and heartbeats", () => {
  const step = new LedRing().following("b");
  receive(step);
  step.sent();
  enterTerm(step.ring, 2);
  for (const message of [COMMIT, HEARTBEAT]) onLeaderMessage(step, "b", { ...message, term: 2 });
  expect([step.ring.isCommitted, step.sent()]).toEqual([false, []]);
});

test.for([false, true])(
  "a commit ends joint consensus, also on disk: isPriorOnly %s",
  (isPriorOnly) => {
    const step = new LedRing().following("b");
    receive(step, { removed: [13] });
    expect([viewsOf(step.replicated).length, step.events]).toEqual([2, [{ type: "ringChanged" }]]);
    onLeaderMessage(step, "b", { ...COMMIT, isPriorOnly });
    expect([viewsOf(step.replicated).length, step.ring.disk.count]).toEqual([1, 2]);
  },
);

test("a follower gives up a lock before the change that takes it is committed", () => {
  const step = new LedRing().following("b");
  step.hold("lock:x");
  receive(step, { released: ["lock:x"] });
  expect(step.eventsOf("claimEnded")).toMatchObject([{ why: "moved" }]);
});

test("a commit drops the inherited ticks that the replicated state has", () => {
  const step = new LedRing().following("b");
  const ticks = [takenTick("tick:x", 1), takenTick("tick:y", 1)];
  keepTicks(step, ticks);
  receive(step, { grants: ticks.slice(1) }, true);
  expect(step.ring.ticks).toMatchObject([{ key: "tick:x" }]);
});

test("a heartbeat renews the election timer, the lease and the promise", () => {
  const step = new LedRing().following("b");
  onLeaderMessage(step.at(200), "b", { ...HEARTBEAT, read: { stamp: 33, holder: HOLDER } });
  expect(step.ring).toMatchObject({
    campaignAt: 1700,
    leaseUntil: 5100,
    leasesEndAt: 6200,
    promise: { endsAt: 1400 },
  });
  expect(step.sent()).toMatchObject([{ type: "accepted", round: 7, stamp: 200, readStamp: 33 }]);
});

test("an answer confirms no round of an earlier term", () => {
  const step = new LedRing().following("b");
  step.ring.lastHeartbeat = { term: 0, round: 9 };
  receive(step);
  expect(step.sent()).toMatchObject([{ round: 0 }]);
});

test.for([0, 1])(
  "a node without a leader answers a heartbeat of term %i with its status",
  (term) => {
    const step = new LedRing().leaderless();
    onLeaderMessage(step, "b", { ...HEARTBEAT, term });
    expect(step.sent()).toMatchObject([{ type: "status", term: 1, leaderName: "" }]);
  },
);

test.for([false, true])(
  "after a farewell, a node registers again unless it is closing: %s",
  (isClosing) => {
    const step = new LedRing().following("b");
    step.ring.reported = { ...step.ring.reported, isClosing };
    onLeaderMessage(step, "b", { ...HEAD, type: "farewell" });
    expect([step.ring.hasLeft, step.sent()]).toMatchObject([
      isClosing,
      isClosing ? [] : [{ type: "enrol" }],
    ]);
  },
);

test("a follower reports the last records of a ring that ends", () => {
  const step = new LedRing().following("b");
  receive(step, { removed: [11, 12, 13], records: [SAMPLE_RECORD] }, true);
  expect([step.ring.replicated, step.eventsOf("recordsChanged")]).toMatchObject([
    undefined,
    [{ records: [SAMPLE_RECORD] }],
  ]);
});

test("a commit starts granted work, and puts the new view in force", () => {
  const step = new LedRing().following("b");
  addClaim(step, step.claim("a", "lock:x"));
  receive(step, { removed: [13], grants: [step.grant("a", "lock:x")] });
  step.events.length = 0;
  onLeaderMessage(step, "b", COMMIT);
  expect(
    [step.eventsOf("claimGranted"), step.eventsOf("ringChanged"), step.ring.committed].map(
      (list) => list?.length,
    ),
  ).toEqual([1, 1, 2]);
});

test("a leader that follows a later leader fails its writes", () => {
  const step = new LedRing();
  onRingCommand(step, { type: "record", ring: "r", id: 1, records: [] });
  onAnnounce(step, "b", step.announcement());
  expect(step.eventsOf("recorded")).toMatchObject([{ isCommitted: false }]);
});

test("a follower never yields to a younger ring, and tells an outdated leader its term", () => {
  const step = new LedRing().following("b").at(60_000);
  for (const more of [{ historyId: 6 }, { term: 0 }])
    onAnnounce(step, "c", step.announcement(more));
  expect(step.sent()).toMatchObject([{ type: "status", term: 1, leaderName: "b" }]);
});

test("a node that returns without a lease offers its ticks to the leader", () => {
  const step = new LedRing().leaderless();
  step.ring.leaseUntil = undefined;
  step.grant("c", "tick:x", { isTaken: true });
  onAnnounce(step, "b", step.announcement());
  expect(step.sent()).toMatchObject([{ ticks: [{ key: "tick:x" }] }]);
});

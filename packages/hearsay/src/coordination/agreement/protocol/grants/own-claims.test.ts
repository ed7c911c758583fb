import { expect, test, vi } from "vitest";
import type { RingHeartbeat } from "../wire.ts";
import { takeChange, takeCommit } from "../group/follower.ts";
import { onRingCommand, onRingMessage } from "../ring-inputs.ts";
import { LedRing } from "../test/led-ring.ts";
import { addClaim, refuseClaim, releaseClaim, reviewClaims, sendSettings } from "./own-claims.ts";
import { renewOwnLease } from "./follower-leases.ts";
import { limitMemory } from "./tick-memory.ts";

type Change = (step: LedRing) => unknown;

function claiming(key: string, step = new LedRing()): LedRing {
  addClaim(step, step.claim("a", key));
  step.sent();
  return step;
}

function review(step: LedRing): string[] {
  reviewClaims(step);
  return step.events.splice(0).map((event) => ("why" in event ? event.why : event.type));
}

function holding(key: string, step = new LedRing()): LedRing {
  claiming(key, step).grant("a", key);
  expect(review(step)).toEqual(["claimGranted"]);
  return step;
}

const close: Change = ({ ring }) => (ring.wanted = { ...ring.wanted, isClosing: true });

test.for(["lock:x", "job:x", "tick:x"])(
  "%s is taken only on a committed grant for this claim",
  (key) => {
    const step = claiming(key);
    for (const other of [{ run: 12 }, { claim: 2 }]) {
      step.grant("a", key, other);
      expect(review(step)).toEqual([]);
    }
    step.grant("a", key);
    step.ring.isCommitted = false;
    expect(review(step)).toEqual([]);
    // Only a tick needs no lease.
    Object.assign(step.ring, { isCommitted: true, leaseUntil: undefined });
    expect(review(step)).toEqual(key === "tick:x" ? ["claimGranted"] : []);
  },
);

test.for<[string, Change]>([
  ["leaseEnded", ({ ring }) => (ring.leaseUntil = undefined)],
  ["moved", (step) => step.grant("b", "lock:x")],
  ["moved", (step) => step.grant("a", "lock:x", { token: 101 })],
  ["moved", (step) => step.grant("a", "lock:x", { isRecalled: true })],
  ["moved", ({ replicated }) => replicated.grants.clear()],
  ["ineligible", close],
])("a held lock ends once as %s, and only its holder releases it (%#)", ([why, change]) => {
  const step = holding("lock:x");
  refuseClaim(step, 1);
  change(step);
  expect([review(step), review(step), step.sent()]).toEqual([[why], [], []]);
});

test.for([99, 100])(
  "without a policy, a job yields unless the rival's token is lower: %i",
  (token) => {
    const step = holding("job:x", new LedRing("all"));
    step.grant("b", "job:x", { token });
    expect(review(step)).toEqual(token === 99 ? [] : ["moved"]);
  },
);

test.for<[string, Change]>([
  ["taken", (step) => step.grant("b", "tick:x", { isTaken: true })],
  ["late", (step) => step.at(1000)],
  ["uncovered", (step) => (step.ring.memory.since = step.at(1).now)],
  ["ineligible", close],
])("a waiting tick ends as %s, and is released", ([why, change]) => {
  const step = claiming("tick:x");
  step.grant("a", "tick:x");
  change(step);
  expect([review(step), step.sent()]).toMatchObject([[why], [{ type: "release", id: 1 }]]);
});

test("the winner confirms a tick, and keeps its claim until the replicated state lists the tick as taken", () => {
  const step = holding("tick:x");
  review(step.at(2000));
  expect(step.sent()).toMatchObject([{ type: "claim", claim: { token: 100 } }]);
  step.grant("a", "tick:x", { isTaken: true });
  review(step);
  expect(step.sent()).toMatchObject([{ type: "release" }]);
});

test("a closing node asks for its removal only after its work has ended", () => {
  const step = holding("job:x");
  close(step);
  review(step);
  sendSettings(step);
  expect(step.sent()).toEqual([]);
  releaseClaim(step, 1);
  sendSettings(step);
  expect(step.sent()).toMatchObject([
    { type: "release" },
    { settings: { isEligible: false, isClosing: true } },
  ]);
  expect(step.ring.isRetired).toBe(true);
});

test.for([
  ["lock:x", "held"],
  ["tick:x", "full"],
] as const)("a refused claim of %s ends as %s, and is forgotten", ([key, why]) => {
  const step = claiming(key);
  onRingMessage(step, "a", { type: "refusal", ring: "r", term: 1, id: 1 });
  expect([review(step), step.ring.claims.size]).toEqual([[why], 0]);
});

test("a claim reaches the leader before the release of the claim that it replaces", () => {
  const step = holding("lock:x");
  addClaim(step, step.claim("a", "lock:x", { id: 2, replaces: 1 }), 30);
  expect(step.sent()).toMatchObject([
    { claim: { id: 2, replaces: 1, waitedMs: 30 } },
    { type: "release", id: 1 },
  ]);
});

test.for([
  [1000, 0, "late"],
  [50, 51, "uncovered"],
] as const)(
  "a tick that has waited %i ms and looks back %i ms is %s, and is not claimed",
  ([waitedMs, lookbackMs, why]) => {
    const step = new LedRing();
    limitMemory(step, step.now);
    onRingCommand(step.at(100), {
      type: "claim",
      ring: "r",
      claim: step.claim("a", "tick:x"),
      waitedMs,
      lookbackMs,
    });
    expect([review(step), step.sent()]).toMatchObject([[why], [{ type: "release" }]]);
  },
);

test("a node that has asked for its removal rejoins only after the removal is committed", () => {
  const step = new LedRing();
  for (const isEligible of [false, true]) {
    onRingCommand(step, { type: "wish", ring: "r", isEligible, weight: 1 });
    takeCommit(step);
    sendSettings(step);
  }
  expect(step.ring.reported.isEligible).toBe(false);
  takeChange(step, step.change({ removed: [11] }));
  takeCommit(step);
  sendSettings(step);
  expect(step.ring.reported.isEligible).toBe(true);
});

test.for(["lock:x", "job:x", "tick:x"])(
  "a claim of %s ends when its node is no longer eligible, and the ring stays open",
  (key) => {
    const step = claiming(key);
    onRingCommand(step, { type: "wish", ring: "r", isEligible: false, weight: 1 });
    sendSettings(step);
    expect([review(step), step.ring.reported.isClosing]).toEqual([
      ["ineligible", "ringChanged"],
      false,
    ]);
    close(step);
    sendSettings(step);
    expect(step.ring.reported.isClosing).toBe(true);
  },
);

test("a tick that has run does not delay the removal of its node", () => {
  const step = holding("tick:x");
  close(step);
  sendSettings(step);
  expect(step.sent()).toMatchObject([
    { claim: { key: "tick:x" } },
    { settings: { isClosing: true } },
  ]);
});

test("a tick that has run stays claimed for its ttlMs if the replicated state loses its grant", () => {
  const step = holding("tick:x");
  step.grant("b", "tick:x");
  for (const ms of [999, 1000]) {
    review(step.at(ms));
    expect(step.ring.claims.has(1)).toBe(ms === 999);
  }
});

test.for(["lock:x", "job:x"])(
  "a node that has asked for its removal takes no grant of %s, although it has reopened the ring",
  (key) => {
    const step = new LedRing();
    close(step);
    sendSettings(step);
    step.ring.wanted = { ...step.ring.wanted, isClosing: false };
    sendSettings(step);
    claiming(key, step).grant("a", key);
    expect([review(step), step.ring.claims.has(1)]).toEqual([[], true]);
  },
);

/** A follower that holds this many locks, and waits for `lock:x` with the claim 1. */
function holdingMany(count: number): LedRing {
  const step = new LedRing().following("b");
  for (let id = 2; id < 2 + count; id++) {
    step.grant("a", `lock:${id}`, { claim: id });
    addClaim(step, step.claim("a", `lock:${id}`, { id }));
  }
  claiming("lock:x", step).ring.isCommitted = false;
  takeCommit(step);
  step.events.length = 0;
  return step;
}

const GRANT_OF_X = new LedRing().grant("a", "lock:x");

test("a change and its commit read as many grants beside 200 held locks as beside 2", () => {
  const reads = [2, 200].map((count) => {
    const step = holdingMany(count);
    const get = vi.spyOn(step.replicated.grants, "get");
    takeChange(step, step.change({ grants: [GRANT_OF_X], released: ["lock:2"] }));
    expect(step.events).toEqual([{ type: "claimEnded", id: 2, why: "moved" }]);
    takeCommit(step);
    expect(step.eventsOf("claimGranted")).toMatchObject([{ id: 1 }]);
    return get.mock.calls.length;
  });
  expect(reads[1]).toBe(reads[0]);
});

test("a grant is taken at the next commit if the lease has arrived during another change", () => {
  const step = holdingMany(0);
  step.ring.leaseUntil = undefined;
  takeChange(step, step.change({ grants: [GRANT_OF_X] }));
  takeCommit(step);
  const position = { historyId: 5, term: 1, version: 3, id: 3 };
  takeChange(step, step.change({ position, baseId: 2 }));
  renewOwnLease(step, { stamp: 0, version: 3, leaseMs: 5000 } as RingHeartbeat);
  expect(step.eventsOf("claimGranted")).toEqual([]);
  takeCommit(step);
  expect(step.eventsOf("claimGranted")).toMatchObject([{ id: 1 }]);
});

test("a snapshot ends a held lock that it does not mention", () => {
  const step = holdingMany(1);
  takeChange(step, step.change({ baseId: 0, members: step.replicated.members }));
  expect(step.eventsOf("claimEnded")).toMatchObject([{ id: 2, why: "moved" }]);
});

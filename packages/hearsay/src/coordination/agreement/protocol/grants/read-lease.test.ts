import { expect, test } from "vitest";
import { LedRing } from "../test/led-ring.ts";
import type { Election } from "../ring-state.ts";
import { makePromise } from "./follower-leases.ts";
import {
  awaitsLostLease,
  hasReadLease,
  onLeaseHolderStatus,
  promiseDeadline,
  reviewPromise,
} from "./read-lease.ts";

test.for(["majority", "arbiter"] as const)(
  "under %s, a read lease lasts two heartbeats from its confirmation",
  (rule) => {
    const step = new LedRing(rule);
    step.follower("a").readStamp = 500;
    expect(hasReadLease(step)).toBe(false);
    if (rule === "arbiter") step.ring.arbitration.wroteAt = step.now;
    else step.follower("b").readStamp = 0;
    expect([999, 1000].map((ms) => hasReadLease(step.at(ms)))).toEqual([true, false]);
  },
);

test.for<[string, (step: LedRing) => unknown]>([
  ["its time is over", (step) => step.at(1200)],
  ["the leader has exited", (step) => step.cluster.onExit("b", "b", step.now)],
  ["the leader has resigned", (step) => onLeaseHolderStatus(step, "b", step.status("b"))],
])("a promise is stored once, and holds back a vote until %s", ([, end]) => {
  const step = new LedRing();
  for (let i = 0; i < 2; i++) makePromise(step, { run: 12, process: "b", graceMs: 1200 }, 1);
  step.ring.term = 2;
  step.ring.promise!.vote = { candidate: "c", term: 2, attempt: 1 };
  for (const more of [
    { leaderName: "b" },
    { run: 99 },
    { position: { ...step.replicated.position, term: 0 } },
  ])
    onLeaseHolderStatus(step, "b", step.status("b", more));
  expect(reviewPromise(step.at(1199))).toBeUndefined();
  expect([step.ring.disk.count, promiseDeadline(step.ring)]).toEqual([1, 1200]);
  end(step);
  expect(reviewPromise(step)).toEqual({ candidate: "c", term: 2, attempt: 1 });
});

test("a recovery of a map waits out the slowest read lease, unless all absent members have exited", () => {
  const step = new LedRing();
  Object.assign(step.ring, { kind: "map", graceMs: 12_000 });
  const election = { term: 0, answers: new Map([["a", step.status("a")]]) } as Election;
  const waits = (ms: number) =>
    awaitsLostLease(step.at(ms), election, { loss: undefined } as never);
  step.cluster.onExit("b", "b", step.now);
  expect([0, 2399, 2400].map(waits)).toEqual([true, true, false]);
  step.cluster.onExit("c", "c", step.now);
  expect(waits(0)).toBe(false);
});

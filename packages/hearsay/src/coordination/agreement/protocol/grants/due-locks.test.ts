import { expect, test, vi } from "vitest";
import type { Instant } from "../../../../core/kernel/index.ts";
import { advanceLeader } from "../group/leader.ts";
import { LedRing } from "../test/led-ring.ts";
import { claim, holderOf, receive, settle } from "../test/scripted-followers.ts";

test("a lock, a refused try and a heartbeat read as many grants beside 200 held locks as beside 2", () => {
  const reads = [2, 200].map((count) => {
    const step = new LedRing();
    for (let id = 1; id <= count; id++) {
      claim(step, "b", id, `lock:${id}`, id % 2 === 0 || undefined);
      claim(step, "c", id, `lock:${id}`);
    }
    settle(step);
    const get = vi.spyOn(step.replicated.grants, "get");
    claim(step, "b", 1000, "lock:x");
    claim(step, "c", 1000, "lock:1", true);
    settle(step);
    // The refusal needs the answers to a further round.
    settle(step);
    expect([holderOf(step, "lock:x"), step.follower("c").claims.has(1000)]).toEqual([12, false]);
    receive(step, "b", { type: "release", id: 1000 });
    advanceLeader(step.at(500), step.lead);
    settle(step);
    expect([step.replicated.grants.size, step.lead.heartbeats]).toEqual([count, 2]);
    return get.mock.calls.length;
  });
  expect(reads[1]).toBe(reads[0]);
});

test("a free lock is granted when its silent claimant answers again", () => {
  const step = new LedRing();
  step.silence("c");
  // The member keeps its place in the view while its lease lasts.
  step.lead.leasesEndAt.set(13, 6000 as Instant);
  claim(step, "c", 1, "lock:x");
  settle(step, "ab");
  expect(holderOf(step, "lock:x")).toBeUndefined();
  settle(step);
  expect(holderOf(step, "lock:x")).toBe(13);
});

test("a lock whose grant was put off is granted without a further message", () => {
  const step = new LedRing();
  step.lead.grantsAt = 100 as Instant;
  claim(step, "c", 1, "lock:x");
  settle(step);
  expect(holderOf(step, "lock:x")).toBeUndefined();
  advanceLeader(step.at(100), step.lead);
  expect(holderOf(step, "lock:x")).toBe(13);
});

test.for(["exits", "registers again without the claim"])(
  "a lock passes on when its holder %s",
  (how) => {
    const step = new LedRing();
    claim(step, "c", 1, "lock:x");
    claim(step, "b", 1, "lock:x");
    settle(step);
    expect([holderOf(step, "lock:x"), step.lead.dueLocks.size]).toEqual([13, 0]);
    const { voterId, run, settings } = step.follower("c");
    if (how === "exits") {
      step.exit("c");
      step.lead.followers.delete("c");
      advanceLeader(step.at(500), step.lead);
    } else {
      const state = { id: step.replicated.position.id, floor: 0, strangersFloor: 0, stamp: 0 };
      const enrol = { type: "enrol", voterId, run, settings, claims: [], ticks: [] };
      receive(step, "c", { ...enrol, ...state });
    }
    expect(holderOf(step, "lock:x")).toBe(12);
  },
);

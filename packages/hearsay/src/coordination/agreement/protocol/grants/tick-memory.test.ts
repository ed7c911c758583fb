import { expect, test } from "vitest";
import { NO_POSITION } from "../replicated-state.ts";
import { announceTo } from "../group/status-messages.ts";
import { advance } from "../ring-inputs.ts";
import { LedRing } from "../test/led-ring.ts";
import { addClaim } from "./own-claims.ts";
import {
  adoptMemory,
  dropCommittedTicks,
  inheritAnswers,
  inheritEnded,
  keepOwnTicks,
  limitMemory,
  mayPredateEnd,
  onExistingRingStatus,
  reportedFloor,
  reportedMemoryMs,
  takenTick,
} from "./tick-memory.ts";

const TICKS = [takenTick("tick:x", 1000)];

function outsider(): LedRing {
  const step = new LedRing().at(1000);
  step.ring.replicated = undefined;
  return step;
}

test("a node that gives up its replicated state stores the ticks that have run, until a state has them", () => {
  const step = new LedRing();
  step.grant("b", "tick:taken", { isTaken: true });
  step.grant("b", "tick:open");
  step.grant("a", "tick:own");
  addClaim(step, step.claim("a", "tick:own"));
  keepOwnTicks(step);
  expect(step.ring).toMatchObject({
    ticks: [{ key: "tick:taken" }, { key: "tick:own", isTaken: true }],
    disk: { count: 1 },
  });
  step.replicated.grants.delete("tick:own");
  dropCommittedTicks(step, step.replicated);
  expect(step.ring.ticks).toMatchObject([{ key: "tick:own" }]);
});

test("a new ring inherits the ticks, the highest floor and the shortest memory of its policy", () => {
  const step = outsider();
  inheritAnswers(step, [
    step.status("b", { position: NO_POSITION, memoryMs: 100, floor: 9 }),
    step.status("c", { position: NO_POSITION, memoryMs: 500, floor: 7, ticks: TICKS }),
    step.status("d", { rule: "all", memoryMs: 1 }),
    step.status("e"),
  ]);
  expect(step.ring).toMatchObject({ ticks: TICKS, floor: 9, memory: { since: 900 } });
});

test("a ring that was seen is a gap in the memory, until the ring announces its end", () => {
  const step = outsider();
  expect(reportedMemoryMs(step)).toBe(0);
  onExistingRingStatus(step, step.status("b", { floor: 50 }));
  expect([reportedMemoryMs(step), reportedFloor(step.at(1001))]).toEqual([1, 50 + 1024]);
  inheritEnded(step, {
    rule: "majority",
    historyId: 5,
    term: 1,
    memoryMs: 300,
    ticks: TICKS,
    lastToken: 70,
  } as never);
  onExistingRingStatus(step, step.status("b"));
  expect([reportedMemoryMs(step), reportedFloor(step), step.ring.ticks]).toMatchObject([
    300,
    70,
    TICKS,
  ]);
});

test("an awaited member that is gone is a gap in the memory", () => {
  const step = outsider();
  step.ring.memory.awaited.add("b");
  expect(reportedMemoryMs(step)).toBe(0);
  step.cluster.live.delete("b");
  expect(reportedMemoryMs(step)).toBe(1);
});

test.for([
  ["", 0, -Infinity],
  ["", 200, 800],
  ["majority", 0, -Infinity],
  ["all", 0, 1000],
] as const)(
  "a follower that has seen the policy '%s' adopts a memory of %i ms",
  ([heldUnder, memoryMs, since]) => {
    const step = outsider();
    step.ring.memory.heldUnder = heldUnder;
    adoptMemory(step, memoryMs);
    expect(step.ring.memory.since).toBe(since);
  },
);

test.for([
  [499, 1, true],
  [500, 1, false],
  [0, 2, false],
] as const)(
  "%i ms after a ring's end, a memory of %i ms may predate the end: %s",
  ([ms, memoryMs, expected]) => {
    const step = new LedRing().withoutState();
    inheritEnded(step, step.announcement({ hasEnded: true }));
    expect(mayPredateEnd(step, step.at(ms).election({ b: { memoryMs } }))).toBe(expected);
  },
);

test("an announced leader is a gap in a newcomer's memory", () => {
  const step = new LedRing().withoutState();
  step.cluster.onAnnouncement("b", step.announcement());
  advance(step);
  expect(reportedMemoryMs(step)).toBe(1);
});

test("a ring that ends claims a complete memory only towards members that get its ticks", () => {
  const step = new LedRing();
  step.grant("a", "tick:x");
  limitMemory(step, step.now);
  announceTo(step.at(100), ["b", "d"], true);
  expect(step.sent()).toMatchObject([
    { memoryMs: 100, ticks: [{ key: "tick:x" }] },
    { memoryMs: 0, ticks: [] },
  ]);
});

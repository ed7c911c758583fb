/** The cluster's time, and the stamp at which a node places its own start. */
import { expect, test } from "vitest";
import type { Instant } from "../../core/kernel/index.ts";
import { GREATEST_STAMP } from "../broadcast/publication.ts";
import { ClusterClock } from "./cluster-clock.ts";
import { ScriptedNode, START } from "./test/scripted-node.ts";

test("the clock counts whole ticks from the wall-clock time of the start, and no stamp is 0", () => {
  const clock = new ClusterClock(5000, 300 as Instant);
  expect([300, 309, 310, -9000].map((at) => clock.stampAt(at))).toEqual([500, 500, 501, 1]);
  expect(clock.startStamp).toBe(500);
  expect(new ClusterClock(0, 0 as Instant).stampAt(10)).toBe(2);
});

test("the clock jumps forward to a peer's time, and never back", () => {
  const clock = new ClusterClock(5000, 300 as Instant);
  const now = 400 as Instant;
  expect([600, 550, 601].map((time) => clock.observe(time, now, now))).toEqual([90, 0, 1]);
  expect([clock.stampAt(410), clock.startStamp]).toEqual([602, 591]);
});

test.for([0, GREATEST_STAMP / 2 + 1])("a seed's time of %i is ignored", (time) => {
  const node = new ScriptedNode({ isJoining: true });
  node.seedAnswers(time);
  expect(node.summary()).toMatchObject({ time: START, startStamp: START });
});

test.for<[string, [ticks: number, askedAt: number, answeredAt: number][], number]>([
  ["stays if the seed's time is consistent with the host's clock", [[15, 100, 200]], 0],
  ["follows a seed that is ahead", [[500, 100, 195]], 480],
  ["follows a seed that is behind, to the earliest possible time", [[-500, 100, 200]], -520],
  [
    "follows the latest of the seeds that were asked together",
    [
      [10, 0, 100],
      [500, 100, 1100],
    ],
    390,
  ],
  [
    "ignores a second seed that is behind",
    [
      [10, 0, 100],
      [-500, 0, 200],
    ],
    0,
  ],
  [
    "ignores a seed that was asked after the first answer",
    [
      [10, 0, 100],
      [500, 101, 200],
    ],
    0,
  ],
  [
    "ignores an answer more than a second after the first",
    [
      [10, 0, 100],
      [500, 0, 1101],
    ],
    0,
  ],
])("a node's start %s", ([, answers, shift]) => {
  const node = new ScriptedNode({ isJoining: true });
  for (const [ticks, askedAt, answeredAt] of answers) {
    node.runUntil(answeredAt);
    node.seedAnswers(START + ticks, askedAt);
  }
  expect(node.summary().startStamp).toBe(START + shift);
});

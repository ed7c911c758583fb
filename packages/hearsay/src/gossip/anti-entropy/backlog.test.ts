import { expect, test } from "vitest";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import { Backlog } from "./backlog.ts";

const at = (ms: number): Instant => ms as Instant;
const [busy, silent] = [1, 2] as [PeerId, PeerId];

test("with many stores in flight, a member is busy until two seconds after its last answer", () => {
  const backlog = new Backlog();
  backlog.start(at(0));
  backlog.onAnswer(busy, at(1500));
  const queued = (ms: number): boolean[] =>
    [busy, silent].map((peer) => backlog.isQueuedAt(peer, 65, at(ms)));
  expect([queued(1999), queued(2000), queued(3500)]).toEqual([
    [true, true],
    [true, false],
    [false, false],
  ]);
  expect([backlog.isMoving(65, at(3499)), backlog.isMoving(65, at(3500))]).toEqual([true, false]);
});

test("with few stores in flight, no request waits behind the others", () => {
  const backlog = new Backlog();
  backlog.start(at(0));
  expect([backlog.isQueuedAt(busy, 64, at(1)), backlog.isMoving(64, at(1))]).toEqual([
    false,
    false,
  ]);
});

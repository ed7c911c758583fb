import { expect, test } from "vitest";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import { KeepAlive } from "./keep-alive.ts";

const PEER = 1 as PeerId;
const HEARTBEAT = { type: "keepAlive", isAnswer: false } as const;

/** The node is paused from 500 ms to 180 s. Returns when it finds that its neighbour is silent. */
function silentAt(hasMessageWaited: boolean): number {
  const alive = new KeepAlive(1000, () => true);
  alive.start(0 as Instant);
  alive.onMessage(PEER, HEARTBEAT, 0 as Instant);
  let now = 180_000 as Instant;
  if (hasMessageWaited) alive.onMessage(PEER, HEARTBEAT, now);
  while (alive.onDeadline(now, () => -Infinity).silent.length === 0) now = alive.deadline;
  return now;
}

test("a node's own pause does not count as its neighbour's silence", () => {
  expect(silentAt(false)).toBe(183_000);
});

test("a heartbeat that has waited during the pause does not excuse a silence as long as the pause", () => {
  expect(silentAt(true)).toBe(184_000);
});

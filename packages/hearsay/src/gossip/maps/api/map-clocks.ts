/**
 * A node's clock, in the form that maps need.
 * @module
 */
import { later } from "../../../core/kernel/index.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import type { MapNode } from "../protocol/index.ts";

export function mapClocksOf(clock: Clock): Pick<MapNode, "now" | "wallMs" | "after" | "nextTurn"> {
  // This is the fallback for platforms without `wallMs`, which know the time only to the second.
  const wallOrigin = 1000 * clock.epochSeconds() - clock.now();
  return {
    now: () => clock.now(),
    wallMs: () => clock.wallMs?.() ?? wallOrigin + clock.now(),
    after: (ms, callback) => clock.wake(later(clock.now(), ms), callback),
    nextTurn: (callback) => clock.afterIo(callback, () => 0),
  };
}

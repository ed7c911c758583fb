/**
 * How long a ring remembers a tick. Every tick is protected for three times its `ttlMs`, so that no
 * waiting call can run it again. A tick whose call has no `ttlMs` is *lasting*: after its protection
 * it stays for three days in all, unless a ring, a record or a message needs the room.
 * @see docs/protocols/agreement.md#ticks
 * @module
 */
import { DAY_MS, MINUTE_MS } from "../../../../core/kernel/index.ts";
import { MAX_GRANTS } from "../limits.ts";
import type { Grant } from "../replicated-state.ts";
import type { RingStep } from "../ring-state.ts";

/**
 * A tick is protected for this many times its `ttlMs`: one for the longest wait of a call, one for
 * the skew of wall clocks, and one for the drift of monotonic clocks.
 */
export const TICK_MEMORY_FACTOR = 3;

/** The same as with the longest `ttlMs`. */
export const LASTING_TICK_MS: number = TICK_MEMORY_FACTOR * DAY_MS;

/**
 * The `ttlMs` that marks a lasting tick: the default and one millisecond. Nodes of 0.9 would drop a
 * new field from states, vote files and records, whereas they preserve this value.
 */
export const LASTING_TTL_MS: number = 5 * MINUTE_MS + 1;

export function isLasting({ ttlMs }: Pick<Grant, "ttlMs">): boolean {
  return ttlMs === LASTING_TTL_MS;
}

/** How long a tick is remembered while there is room for it. */
export function retentionMs(tick: Pick<Grant, "ttlMs">): number {
  return isLasting(tick) ? LASTING_TICK_MS : TICK_MEMORY_FACTOR * tick.ttlMs;
}

/** A lower bound of a tick's age, given that wall clocks differ by less than its `ttlMs`. */
export function minAgeMs(
  { ring, now }: RingStep,
  { grantedAtMs = Infinity, ttlMs }: Grant,
): number {
  return Math.max(0, ring.wallOrigin + now - grantedAtMs - ttlMs);
}

/** Whether the tick is a lasting tick whose protection has certainly ended. */
export function isExpendable(step: RingStep, tick: Grant): boolean {
  return isLasting(tick) && minAgeMs(step, tick) >= TICK_MEMORY_FACTOR * tick.ttlMs;
}

/** Returns the `MAX_GRANTS` ticks whose protection ends last, in their given order. */
export function trimTicks(ticks: readonly Grant[]): readonly Grant[] {
  if (ticks.length <= MAX_GRANTS) return ticks;
  const endOf = ({ grantedAtMs = 0, ttlMs }: Grant): number =>
    grantedAtMs + TICK_MEMORY_FACTOR * ttlMs;
  const ranked = ticks.map((tick, i) => ({ i, end: endOf(tick) })).sort((a, b) => a.end - b.end);
  const dropped = new Set(ranked.slice(0, -MAX_GRANTS).map(({ i }) => i));
  return ticks.filter((_, i) => !dropped.has(i));
}

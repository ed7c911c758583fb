/**
 * The leader's index of the replicated state's grants, so that a change need not visit the
 * remembered ticks or the held locks.
 * @module
 */
import { later } from "../../../../core/kernel/index.ts";
import { isLock } from "../replicated-state.ts";
import type { Grant, ReplicatedState, ReplicatedChange } from "../replicated-state.ts";
import { MAX_TICKS } from "../limits.ts";
import type { RingStep } from "../ring-state.ts";
import type { LeaderState, Owning, GrantIndex } from "../leader-state.ts";
import { TICK_MEMORY_FACTOR } from "./tick-memory.ts";
import type { Instant } from "../../../../core/kernel/index.ts";

/**
 * Indexes the replicated state of a new leader. The retention period of each tick starts again,
 * which avoids trusting wall clocks. But with frequent elections no tick would ever expire, so a
 * ring that is at least half full subtracts the age of each tick.
 */
export function indexState(step: RingStep, lead: LeaderState, { grants }: ReplicatedState): void {
  const isHalfFull = 2 * grants.size >= MAX_TICKS;
  for (const grant of grants.values())
    index(step, lead, grant, isHalfFull ? minAgeMs(step, grant) : 0);
}

export function indexChange(step: RingStep, lead: LeaderState, change: ReplicatedChange): void {
  const { openGrants, heldLocks } = lead as Owning<GrantIndex>;
  for (const key of change.released) (isLock(key) ? heldLocks : openGrants).delete(key);
  for (const grant of change.grants) index(step, lead, grant, 0);
}

/**
 * Removes one expired tick from the index and returns its key. Returns `undefined` if no tick has
 * expired.
 */
export function takeExpiredTick(lead: LeaderState, now: Instant): string | undefined {
  return (lead as Owning<GrantIndex>).ticksEndAt.takeDue(now);
}

function index({ now }: RingStep, lead: LeaderState, grant: Grant, ageMs: number): void {
  const { key, ttlMs, isTaken } = grant;
  const { openGrants, heldLocks, ticksEndAt } = lead as Owning<GrantIndex>;
  if (isTaken) {
    openGrants.delete(key);
    ticksEndAt.set(key, later(now, TICK_MEMORY_FACTOR * ttlMs - ageMs));
  } else (isLock(key) ? heldLocks : openGrants).add(key);
}

/** A lower bound of a tick's age, given that wall clocks differ by less than its `ttlMs`. */
function minAgeMs({ ring, now }: RingStep, { grantedAtMs = Infinity, ttlMs }: Grant): number {
  return Math.max(0, ring.wallOrigin + now - grantedAtMs - ttlMs);
}

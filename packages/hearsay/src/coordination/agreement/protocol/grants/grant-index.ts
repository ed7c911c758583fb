/**
 * The leader's index of the replicated state's grants, so that a change need not visit the
 * remembered ticks or the held locks.
 * @module
 */
import { later } from "../../../../core/kernel/index.ts";
import { reviewBy } from "../consensus/leader-schedule.ts";
import { isLock } from "../replicated-state.ts";
import type { Grant, ReplicatedState, ReplicatedChange } from "../replicated-state.ts";
import { MAX_TICKS } from "../limits.ts";
import type { RingStep } from "../ring-state.ts";
import type { LeaderState, Owning, GrantIndex } from "../leader-state.ts";
import { isLasting, LASTING_TICK_MS, minAgeMs, TICK_MEMORY_FACTOR } from "./tick-retention.ts";
import type { Instant } from "../../../../core/kernel/index.ts";

/**
 * Indexes the replicated state of a new leader. The protection of each tick starts again, which
 * avoids trusting wall clocks. But with frequent elections no tick would ever expire, so a ring that
 * is at least half full subtracts the age of each tick.
 */
export function indexState(step: RingStep, lead: LeaderState, { grants }: ReplicatedState): void {
  const isHalfFull = 2 * grants.size >= MAX_TICKS;
  for (const grant of grants.values()) index(step, lead, grant, isHalfFull);
}

export function indexChange(step: RingStep, lead: LeaderState, change: ReplicatedChange): void {
  const { openGrants, heldLocks } = lead as Owning<GrantIndex>;
  for (const key of change.released) (isLock(key) ? heldLocks : openGrants).delete(key);
  for (const grant of change.grants) index(step, lead, grant, false);
}

/** The earliest time at which a full ring can forget a tick. */
export function roomAt({ ticksEndAt, ticksExpendableAt }: LeaderState): Instant {
  return Math.min(ticksEndAt.next, ticksExpendableAt.next) as Instant;
}

/** The time at which expired ticks get a publication of their own, so that their keys are free. */
export function sweepAt({ ticksEndAt, tickGraceMs }: LeaderState): Instant {
  return later(ticksEndAt.next, tickGraceMs);
}

/**
 * Removes ticks from the index and returns their keys: all expired ticks, and then the oldest
 * expendable ticks until there are `wanted` keys.
 */
export function takeOldTicks(lead: LeaderState, now: Instant, wanted: number): string[] {
  const { ticksEndAt, ticksExpendableAt } = lead as Owning<GrantIndex>;
  const keys: string[] = [];
  for (;;) {
    let key = ticksEndAt.takeDue(now);
    if (keys.length < wanted) key ??= ticksExpendableAt.takeDue(now);
    if (key === undefined) return keys;
    ticksEndAt.delete(key);
    ticksExpendableAt.delete(key);
    keys.push(key);
  }
}

function index(step: RingStep, lead: LeaderState, grant: Grant, trustsAge: boolean): void {
  const { key, ttlMs, isTaken } = grant;
  const { openGrants, heldLocks, ticksEndAt, ticksExpendableAt } = lead as Owning<GrantIndex>;
  if (!isTaken) return void (isLock(key) ? heldLocks : openGrants).add(key);
  openGrants.delete(key);
  const protectedMs = TICK_MEMORY_FACTOR * ttlMs;
  const ageMs = minAgeMs(step, grant);
  let leftMs = protectedMs - (trustsAge ? ageMs : 0);
  // The age of a lasting tick always counts, because most rings change their leader in three days.
  if (isLasting(grant)) {
    ticksExpendableAt.set(key, later(step.now, protectedMs - ageMs));
    leftMs = Math.max(leftMs, LASTING_TICK_MS - ageMs);
  }
  ticksEndAt.set(key, later(step.now, leftMs));
  (lead as Owning<GrantIndex>).tickGraceMs = Math.min(lead.tickGraceMs, ttlMs);
  if (step.now < sweepAt(lead)) reviewBy(lead, sweepAt(lead));
}

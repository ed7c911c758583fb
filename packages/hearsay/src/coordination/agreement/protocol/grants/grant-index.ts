/**
 * The leader's index of the ledger's grants, so that a change need not visit the remembered ticks.
 * @module
 */
import { later } from "../../../../core/kernel/index.ts";
import type { Grant, Ledger, LedgerChange } from "../ledger.ts";
import { MAX_TICKS } from "../limits.ts";
import type { LeaderState, RingStep } from "../ring-state.ts";
import { TICK_MEMORY_FACTOR } from "./tick-memory.ts";

/**
 * Indexes the ledger of a new leader. Each tick starts a full period again, which needs no trust in
 * wall clocks. But with frequent elections no tick would ever expire, so a ring that is half full
 * deducts the age of its ticks.
 */
export function indexLedger(step: RingStep, lead: LeaderState, { grants }: Ledger): void {
  const isHalfFull = 2 * grants.size >= MAX_TICKS;
  for (const grant of grants.values())
    index(step, lead, grant, isHalfFull ? minAgeMs(step, grant) : 0);
}

export function indexChange(step: RingStep, lead: LeaderState, change: LedgerChange): void {
  for (const key of change.released) lead.openGrants.delete(key);
  for (const grant of change.grants) index(step, lead, grant, 0);
}

function index({ now }: RingStep, lead: LeaderState, grant: Grant, ageMs: number): void {
  const { key, ttlMs, isTaken } = grant;
  if (isTaken) {
    lead.openGrants.delete(key);
    lead.ticksEndAt.set(key, later(now, TICK_MEMORY_FACTOR * ttlMs - ageMs));
  } else lead.openGrants.add(key);
}

/** A lower bound of a tick's age, given that wall clocks differ by less than its `ttlMs`. */
function minAgeMs({ ring, now }: RingStep, { grantedAtMs = Infinity, ttlMs }: Grant): number {
  return Math.max(0, ring.wallOrigin + now - grantedAtMs - ttlMs);
}

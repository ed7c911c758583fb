/**
 * How often a dashboard makes the agent contact other members. The page imports this file too.
 * @module
 */

/** The pause grows by this time for each member, so that the agent's mean load stays the same. */
const PER_MEMBER_MS = 500;
const MIN_PAUSE_MS = 3000;
/** An examination tests at most 64 members, so its cost stops growing at about this pause. */
export const MAX_PAUSE_MS = 30_000;

export function pauseFor(members: number): number {
  return Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, PER_MEMBER_MS * members));
}

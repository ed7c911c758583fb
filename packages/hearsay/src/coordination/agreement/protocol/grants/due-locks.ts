/**
 * The locks that the leader reviews for its next change, so that the cost of a change or a
 * heartbeat does not grow with the number of held locks.
 *
 * The grant of a lock depends on the lock's claims and on the view. A lock therefore becomes due
 * when one of its claims arrives or ends. It stays due until a review finds nothing to change and
 * no claim to put off. All locks become due when a follower registers, when the view gains or loses
 * a member, and when a member gains or loses the right to get grants.
 *
 * Jobs and ticks also depend on time and on the health of members, so each review visits them all.
 * @module
 */
import type { DueLocks, Follower, LeaderState, Owning } from "../leader-state.ts";
import { isLock } from "../replicated-state.ts";
import type { ViewMember } from "../replicated-state.ts";

const NONE: ReadonlySet<string> = new Set();

/** Ignores the key of a job or a tick. */
export function markLockDue(lead: LeaderState, key: string): void {
  if (isLock(key)) (lead as Owning<DueLocks>).dueLocks.add(key);
}

export function markAllLocksDue(lead: LeaderState): void {
  (lead as Owning<DueLocks>).reviewedView = [];
}

/**
 * Returns the due locks. They are no longer due afterwards, unless the caller marks them again.
 * @param claimers the followers that may get grants, by their `run` id
 */
export function takeDueLocks(
  lead: LeaderState,
  view: readonly ViewMember[],
  claimers: ReadonlyMap<number, Follower>,
): ReadonlySet<string> {
  const state = lead as Owning<DueLocks>;
  const { dueLocks, reviewedView } = state;
  const runs = view.map(({ run }) => (claimers.has(run) ? run : -run));
  const isSame =
    runs.length === reviewedView.length && runs.every((run, i) => run === reviewedView[i]);
  if (!isSame || runs.length === 0) {
    state.reviewedView = runs;
    for (const key of lead.heldLocks) dueLocks.add(key);
    for (const { claims } of claimers.values()) for (const key of claims.locks()) dueLocks.add(key);
  }
  if (dueLocks.size === 0) return NONE;
  state.dueLocks = new Set();
  return dueLocks;
}

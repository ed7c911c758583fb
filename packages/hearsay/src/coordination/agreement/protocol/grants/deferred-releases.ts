/**
 * While claims closely follow releases, the release of a lock that nobody waits for gets no commit
 * of its own, because the next claim would have to wait for that commit. The release is published
 * with the next change instead, or after `staggerMs`. Other rings publish a release at once, so that
 * its commit has ended when the next claim arrives.
 *
 * A late release is always safe. It delays no claim of the lock either, because the change that
 * answers the claim also has the release.
 * @module
 */
import { earlier, later, NEVER } from "../../../../core/kernel/index.ts";
import { markDue } from "../consensus/leader-schedule.ts";
import type { DeferredReleases, Follower, LeaderState, Owning } from "../leader-state.ts";
import { isLock } from "../replicated-state.ts";
import type { RingStep } from "../ring-state.ts";
import { markLockDue } from "./due-locks.ts";

/** Ends a follower's claim. */
export function onRelease(step: RingStep, lead: LeaderState, follower: Follower, id: number): void {
  const key = follower.claims.get(id)?.key ?? "";
  const state = lead as Owning<DeferredReleases>;
  follower.claims.delete(id);
  markLockDue(lead, key);
  const grant = step.ring.replicated?.grants.get(key);
  if (grant?.run !== follower.run || grant.claim !== id) return markDue(lead);
  // A returned tick must not count as run if its winner exits before the next change.
  if (grant.ttlMs > 0 && !grant.isTaken) state.releasedKeys.add(key);
  if (!mayDefer(step, lead, follower, key)) return markDue(lead);
  state.busyUntil = later(step.now, step.timing.staggerMs);
  if (!lead.isBusy) return markDue(lead);
  state.releasedKeys.add(key);
  state.releasesAt = earlier(lead.releasesAt, state.busyUntil);
}

/** Notes whether a claim closely follows a release that could be deferred. */
export function noteClaim({ now }: RingStep, lead: LeaderState): void {
  (lead as Owning<DeferredReleases>).isBusy = now < lead.busyUntil;
}

function mayDefer(
  { ring, self }: RingStep,
  lead: LeaderState,
  { name }: Follower,
  key: string,
): boolean {
  // The leader's own release is never deferred, because it would be lost if the leader exited.
  if (!isLock(key) || name === self || !ring.isCommitted) return false;
  for (const { claims } of lead.followers.values()) if (claims.hasLock(key)) return false;
  return true;
}

/** Makes a change due if no other change has published the deferred releases in time. */
export function reviewReleases({ now }: RingStep, lead: LeaderState): void {
  if (now < lead.releasesAt) return;
  (lead as Owning<DeferredReleases>).releasesAt = NEVER;
  markDue(lead);
}

/** Call it for each publication, because each publication has all deferred releases. */
export function forgetReleases(lead: LeaderState): void {
  if (lead.releasedKeys.size === 0) return;
  const state = lead as Owning<DeferredReleases>;
  state.releasedKeys.clear();
  state.releasesAt = NEVER;
}

/**
 * A follower's side of leases: its own lease, the leases that it has helped to grant, and its
 * promise for the leader's read lease.
 *
 * A lease confirms that the follower's replicated state was the latest state at a timestamp from
 * the follower's own clock. The lease counts from that timestamp, so network delays cannot extend
 * it.
 * @module
 */
import { later } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import { statePositionOf, persist } from "../ring-state.ts";
import type { FollowerLeases, RingStep } from "../ring-state.ts";
import type { RingHeartbeat, LeaseHolder } from "../wire.ts";
import { reviewClaims } from "./own-claims.ts";

export function noteHeartbeat(step: RingStep, { round, graceMs }: RingHeartbeat): void {
  const state: FollowerLeases = step.ring;
  state.lastHeartbeat = { term: step.ring.term, round };
  state.graceMs = Math.max(state.graceMs, graceMs);
  extendLeaseBound(step);
}

/** Accepts the lease that a heartbeat grants, if any. */
export function renewOwnLease(step: RingStep, { stamp, version, leaseMs }: RingHeartbeat): void {
  const { ring, now } = step;
  const state: FollowerLeases = ring;
  if (stamp === undefined || !(stamp <= now && now < stamp + leaseMs)) return;
  if (statePositionOf(ring).version < version) return;
  const hadLease = state.leaseUntil !== undefined;
  state.leaseUntil = Math.max(state.leaseUntil ?? now, stamp + leaseMs) as Instant;
  if (hadLease) return;
  reviewClaims(step);
  step.notify({ type: "ringChanged" });
}

/** Runs before each input, so that a new lease cannot hide the expiry of the previous lease. */
export function expireLease(step: RingStep): void {
  const state: FollowerLeases = step.ring;
  if (state.leaseUntil === undefined || step.now < state.leaseUntil) return;
  state.leaseUntil = undefined;
  reviewClaims(step);
  step.notify({ type: "ringChanged" });
}

/**
 * Records how long leases can last, because this node's answer may complete a quorum that grants
 * them. The node's next vote reports this bound to the next leader.
 */
export function extendLeaseBound({ ring, now, timing }: RingStep): void {
  const state: FollowerLeases = ring;
  state.leasesEndAt = later(now, Math.max(state.graceMs, timing.graceMs));
}

/**
 * Promises that this voter withholds its votes during the leader's read lease. Only the lease
 * holder is stored on disk, so a renewal needs no write.
 */
export function makePromise({ ring, now }: RingStep, holder: LeaseHolder, term: number): void {
  if (ring.promise?.term !== term || ring.promise.holder.run !== holder.run) persist(ring);
  const endsAt = later(now, holder.graceMs);
  const state: FollowerLeases = ring;
  state.promise = { holder, term, endsAt, vote: undefined, isCampaignDue: false };
}

export function endPromise(state: FollowerLeases): void {
  state.promise = undefined;
}

/** Drops the lease and the promise, which end when the replicated state is discarded. */
export function dropLeases(state: FollowerLeases): void {
  state.leaseUntil = undefined;
  state.promise = undefined;
}

/**
 * A follower's side of leases: its own lease, the leases that it has helped to grant, and its
 * promise for the leader's read lease.
 *
 * A lease confirms that the follower's replicated state was the latest state at a timestamp from
 * the follower's own clock. The lease counts from that timestamp, so network delays cannot extend
 * it.
 * @module
 */
import { later, NEVER } from "../../../../core/kernel/index.ts";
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
  state.leasedUntil = Math.max(state.leasedUntil, stamp + leaseMs) as Instant;
  state.leaseUntil = Math.max(state.leaseUntil ?? now, stamp + leaseMs) as Instant;
  if (stamp >= (state.resumed?.at ?? 0) && ring.role.lead === undefined) state.doubt = undefined;
  if (stamp >= (state.resumed?.at ?? 0)) state.resumed = undefined;
  if (hadLease) return;
  reviewClaims(step);
  step.notify({ type: "ringChanged" });
}

/**
 * The only member of a cluster cannot lose its work to another, so its lease does not end. Runs
 * after each input, so that the lease has an end again before another member is admitted.
 */
export function reviewSolitude({ ring, cluster, now, timing }: RingStep): void {
  const state: FollowerLeases = ring;
  const { dropsUnlisted, replicated, role } = ring;
  if (state.leaseUntil === undefined) return;
  const isAlone =
    dropsUnlisted &&
    cluster.live.size === 0 &&
    role.lead?.followers.size === 1 &&
    replicated?.members.length === 1 &&
    replicated.prior?.every(({ run }) => run === ring.run) !== false &&
    !cluster.hasExternalWork &&
    cluster.mayAct(cluster.failedSince()).length === 0;
  if (isAlone) state.leaseUntil = NEVER;
  else if (state.leaseUntil === NEVER) state.leaseUntil = later(now, timing.leaseMs);
}

/**
 * Runs before each input, so that a new lease cannot hide the expiry of the previous lease.
 * @param dueAt the ring's deadline, which shows whether the process was blocked
 */
export function expireLease(step: RingStep, dueAt: Instant): void {
  const { ring, now, timing } = step;
  const state: FollowerLeases = ring;
  if (now - dueAt > timing.leaseMs / 2)
    state.resumed = { at: now, term: ring.term, round: ring.role.lead?.round ?? 0 };
  if (state.leaseUntil === undefined || now < state.leaseUntil) return;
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

/** Called by the winner of an election that has accounted for the doubted members. */
export function endDoubt(state: FollowerLeases, now: Instant): void {
  if (now >= (state.doubt?.from ?? Infinity)) state.doubt = undefined;
}

export function endPromise(state: FollowerLeases): void {
  state.promise = undefined;
}

/** Drops the lease and the promise, which end when the replicated state is discarded. */
export function dropLeases(state: FollowerLeases): void {
  state.leaseUntil = undefined;
  state.leasedUntil = -Infinity as Instant;
  state.doubt = undefined;
  state.promise = undefined;
}

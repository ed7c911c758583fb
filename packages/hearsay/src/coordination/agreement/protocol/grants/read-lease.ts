/**
 * The read lease: while it lasts, no later term has a leader, so the leader can answer reads from
 * memory.
 *
 *     leader ── heartbeat with a timestamp ──▶ voter, which promises to withhold its vote
 *     leader ◀── the same timestamp ────────── voter (replies from a quorum are a lease)
 *
 * The voters enforce the wait, so it also binds a candidate that has missed the heartbeat. A
 * promise ends early when its leader has resigned, or has certainly exited.
 * @see docs/protocols/agreement.md#read-leases
 * @module
 */
import { later, NEVER } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import { setElectionTimer } from "../consensus/campaign-state.ts";
import { viewsOf } from "../replicated-state.ts";
import { isLeased } from "../quorums.ts";
import { staggerOf } from "../consensus/election-rank.ts";
import { supportersOf } from "../consensus/vote-count.ts";
import type { ElectionResult } from "../recovery/recovery.ts";
import type { Election, RingFacts, RingState, RingStep, LeasePromise } from "../ring-state.ts";
import type { RingStatus } from "../wire.ts";
import { fenceOf } from "./fence.ts";
import { endPromise } from "./follower-leases.ts";
import { hasQuorum } from "../consensus/follower-quorums.ts";

/**
 * Whether this node is the leader and has a read lease. The quorum is counted again, because the
 * view may have changed.
 */
export function hasReadLease(view: RingFacts): boolean {
  const { ring, now, timing } = view;
  const { lead } = ring.role;
  if (lead === undefined || !isLeased(ring.rule) || ring.replicated?.members.length === 0)
    return false;
  const isFresh = (stamp: number): boolean => now < stamp + timing.readLeaseMs;
  // No candidate takes over within `silenceMs` of a write to the arbiter.
  if (ring.rule === "arbiter") return isFresh(ring.arbitration.wroteAt);
  return !fenceOf(view) && hasQuorum(view, lead, ({ readStamp }) => isFresh(readStamp));
}

/**
 * Ends the promise if a status shows that the lease holder has resigned. This is safe because a
 * resignation is final, and because a leader has a replicated state of its own term only after its
 * election.
 */
export function onLeaseHolderStatus(step: RingStep, from: string, status: RingStatus): void {
  const { promise } = step.ring;
  if (promise?.holder.run !== status.run || status.position.term < promise.term) return;
  if (status.leaderName !== from) promise.endsAt = step.now;
}

/**
 * Ends a promise that no longer binds. Returns the vote that the promise has held back, which the
 * caller must send.
 */
export function reviewPromise(step: RingStep): LeasePromise["vote"] {
  const { ring, cluster, now } = step;
  const { promise } = ring;
  if (promise === undefined) return undefined;
  if (now < promise.endsAt && cluster.exitedAt(promise.holder.process) === undefined)
    return undefined;
  endPromise(ring);
  const { vote, isCampaignDue } = promise;
  if (vote?.term === ring.term) return vote;
  if (isCampaignDue && ring.role.type === "leaderless")
    setElectionTimer(ring, later(now, staggerOf(step)));
  return undefined;
}

export function promiseDeadline({ promise }: RingState): Instant {
  return promise?.vote !== undefined || promise?.isCampaignDue === true ? promise.endsAt : NEVER;
}

/**
 * Returns whether the candidate must still wait for a read lease to expire. Voters that have lost
 * their state have also forgotten their promises. So a candidate that wins without a quorum waits
 * for the read lease itself, unless all absent members have certainly exited.
 */
export function awaitsLostLease(
  step: RingStep,
  election: Election,
  result: ElectionResult,
): boolean {
  const { ring, cluster, now, timing } = step;
  if (!("loss" in result) || ring.kind !== "map") return false;
  const runs = new Set(Array.from(supportersOf(step, election).values(), ({ run }) => run));
  const mayRead =
    ring.replicated === undefined
      ? result.loss?.cause === "unlisted"
      : viewsOf(ring.replicated)
          .flat()
          .some((member) => !runs.has(member.run) && !cluster.hasExited(member));
  if (!mayRead) return false;
  // `ring.graceMs` is the grace period of the leader with the slowest timing.
  const waitMs = timing.readGraceMs * Math.max(1, ring.graceMs / timing.graceMs);
  election.winsAt ??= later(now, waitMs);
  setElectionTimer(ring, election.winsAt);
  return now < election.winsAt;
}

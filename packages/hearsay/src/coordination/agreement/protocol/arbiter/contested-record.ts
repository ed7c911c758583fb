/**
 * Replaces a degraded leader that reaches the arbiter but not its followers, so cannot transfer leadership.
 *
 *     a healthy candidate marks the record ──▶ the leader's swap fails ──▶ it reads the mark, and resigns
 *
 * The mark proves that a successor exists and can write the record. It shortens no wait: the takeover
 * is the same as after a crash of the leader.
 * @module
 */
import { later } from "../../../../core/kernel/index.ts";
import { isLongLeaderless } from "../consensus/election-rank.ts";
import { isAnswering } from "../consensus/follower-quorums.ts";
import type { RingStep } from "../ring-state.ts";
import type { LeaderState } from "../leader-state.ts";

/** Covers a successor that yields to other candidates, touches the record, and waits for the leases. */
const SUCCESSOR_GRACE_PERIODS = 4;

/** Whether an unlisted member can take over without losing data. A record has no updates of a map, and may lack ticks. */
export function isRecordSufficient({ ring: { kind, arbitration } }: RingStep): boolean {
  return kind !== "map" && arbitration.leader?.memory?.memoryMs !== undefined;
}

/** For an unlisted candidate that has just read the record. */
export function shouldContest(step: RingStep): boolean {
  const { ring, cluster, self, now } = step;
  const { leader, seenAt } = ring.arbitration;
  // Marking a record that is no longer renewed would restart the wait for the takeover.
  if (leader === undefined || leader.isContested === true || seenAt !== now) return false;
  if (!isRecordSufficient(step)) return false;
  const isFit = ring.told.isEligible && !cluster.isDegraded(self);
  return isFit && cluster.isDegraded(leader.coordinator) && isLongLeaderless(step);
}

/** A leader with a healthy follower ignores the mark, because a transfer keeps all jobs and locks. */
export function shouldConcede({ ring, cluster, self }: RingStep, lead: LeaderState): boolean {
  if (ring.arbitration.leader?.isContested !== true) return false;
  return [...lead.followers.values()]
    .filter((follower) => follower.settings.isEligible && isAnswering(follower))
    .every(({ name }) => name === self || cluster.isDegraded(name));
}

/** Whether this node has conceded, and must not take its record back yet. */
export function hasJustConceded({ ring, now, timing }: RingStep): boolean {
  const { leader, seenAt } = ring.arbitration;
  if (leader?.isContested !== true || leader.run !== ring.run) return false;
  return now < later(seenAt, SUCCESSOR_GRACE_PERIODS * timing.graceMs);
}

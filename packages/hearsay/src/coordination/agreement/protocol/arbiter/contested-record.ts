/**
 * Replaces a degraded leader that reaches the arbiter but not its followers, and therefore cannot
 * transfer leadership.
 *
 *     a healthy candidate marks the record as contested
 *       ──▶ the leader's next swap fails ──▶ the leader reads the mark and resigns
 *
 * The mark proves that a successor exists and can write the record. It does not shorten any wait:
 * the takeover is the same as after a crash of the leader.
 * @module
 */
import { later } from "../../../../core/kernel/index.ts";
import { isLongLeaderless } from "../consensus/election-rank.ts";
import { isAnswering } from "../consensus/follower-quorums.ts";
import type { RingStep } from "../ring-state.ts";
import type { LeaderState } from "../leader-state.ts";

/**
 * This many grace periods give a successor enough time to yield to other candidates, touch the
 * record, and wait for the leases to expire.
 */
const SUCCESSOR_GRACE_PERIODS = 4;

/**
 * Whether an unlisted member can take over without losing data. The record never contains the
 * updates of a map, and it may lack some ticks.
 */
export function isRecordSufficient({ ring: { kind, arbitration } }: RingStep): boolean {
  return kind !== "map" && arbitration.leader?.memory?.memoryMs !== undefined;
}

/** Whether an unlisted candidate that has just read the record should mark it as contested. */
export function shouldContest(step: RingStep): boolean {
  const { ring, cluster, self, now } = step;
  const { leader, seenAt } = ring.arbitration;
  // Marking a record that is no longer renewed would restart the wait for the takeover.
  if (leader === undefined || leader.isContested === true || seenAt !== now) return false;
  if (!isRecordSufficient(step)) return false;
  const isFit = ring.reported.isEligible && !cluster.isDegraded(self);
  return isFit && cluster.isDegraded(leader.coordinator) && isLongLeaderless(step);
}

/**
 * Whether the leader should resign because its record is contested. A leader with a healthy
 * follower ignores the mark, because a transfer of leadership preserves all jobs and locks.
 */
export function shouldConcede({ ring, cluster, self }: RingStep, lead: LeaderState): boolean {
  if (ring.arbitration.leader?.isContested !== true) return false;
  return [...lead.followers.values()]
    .filter((follower) => follower.settings.isEligible && isAnswering(follower))
    .every(({ name }) => name === self || cluster.isDegraded(name));
}

/**
 * Whether this node has resigned because its record was contested, and must not take the record
 * back yet.
 */
export function hasJustConceded({ ring, now, timing }: RingStep): boolean {
  const { leader, seenAt } = ring.arbitration;
  if (leader?.isContested !== true || leader.run !== ring.run) return false;
  return now < later(seenAt, SUCCESSOR_GRACE_PERIODS * timing.graceMs);
}

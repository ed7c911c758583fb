/**
 * A lock passes in one round trip if the leader and the next holder are a quorum, as with three voters.
 *
 *     holder ── release ──▶ leader ── publish ──▶ next holder, which accepts and commits
 *
 * The leader has accepted a change before it sends it. A follower that completes the quorum thus
 * knows that the change is chosen, like a Paxos acceptor that is also a learner.
 * @module
 */
import { hasQuorum } from "./leases.ts";
import type { Ledger, LedgerChange } from "./ledger.ts";
import { isLeased } from "./quorums.ts";
import type { CoordinatorState, Follower, RingStep } from "./ring-state.ts";
import { votersOf } from "./tally.ts";

/** Whether the follower may commit the leader's latest change as soon as it has accepted it. */
export function commitsEarly(
  step: RingStep,
  lead: CoordinatorState,
  follower: Follower,
  change: LedgerChange,
): boolean {
  const { ring, self } = step;
  if (!isLeased(ring.rule) || ring.rule === "arbiter" || lead.committedVersion === 0) return false;
  // Views take effect at the leader first. Records need not: the leader answers no read of a key while its write is in flight.
  if (change.members.length + change.removed.length > 0) return false;
  // A follower of 0.3 reports no process. One with a disk has not accepted before its write ends.
  if (follower.name === self || follower.wish.process?.hasDisk !== false) return false;
  const isOfPair = (one: Follower): boolean => one === follower || one.name === self;
  if (!hasQuorum(step, lead, isOfPair)) return false;
  // Half of the voters can be a quorum, but their commit waits for one more voter.
  const { members } = ring.ledger as Ledger;
  const voters = votersOf(members, ({ run }) => run === follower.run || run === ring.run);
  return 2 * voters.filter(Boolean).length !== voters.length;
}

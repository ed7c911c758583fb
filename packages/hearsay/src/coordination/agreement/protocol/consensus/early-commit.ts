/**
 * A lock passes in one round trip if the leader and the next holder are a quorum, as with three voters.
 *
 *     holder ── release ──▶ leader ── publish ──▶ next holder, which accepts and commits
 *
 * The leader has accepted a change before it sends it. A follower that completes the quorum thus
 * knows that the change is chosen, like a Paxos acceptor that is also a learner.
 *
 * The commit then needs no further follower. While a lock passes from holder to holder, the other
 * followers get the change with their next message, which nearly halves the packets.
 * @see Moraru, Andersen and Kaminsky 2013, There Is More Consensus in Egalitarian Parliaments ("thrifty")
 * @module
 */
import type { ReplicatedState, ReplicatedChange } from "../replicated-state.ts";
import { followerOf } from "./follower-quorums.ts";
import { isLeased, isQuorumOf } from "../quorums.ts";
import type { RingStep } from "../ring-state.ts";
import type { LeaderState, Follower } from "../leader-state.ts";

/** How long a change waits for a follower that its commit does not need. A paused next holder delays the ring's other locks by this time. */
export const BYSTANDER_DELAY_MS = 5;

/** The leader and one follower. */
const PAIR = 2;

/**
 * Returns the test of whether a follower may commit the leader's latest change as soon as it has
 * accepted the change, or `undefined` if no follower may.
 */
export function earlyCommitTest(
  { ring, self }: RingStep,
  lead: LeaderState,
  change: ReplicatedChange,
): ((follower: Follower) => boolean) | undefined {
  const { rule } = ring;
  const { members, prior } = ring.replicated as ReplicatedState;
  if (!isLeased(rule) || rule === "arbiter" || lead.committedVersion === 0) return undefined;
  // Views take effect at the leader first. Records need not: the leader answers no read of a key while its write is in flight.
  if (change.members.length + change.removed.length > 0 || prior !== members) return undefined;
  // For each voter, the oldest first, the follower that casts its vote.
  const voters: (Follower | undefined)[] = [];
  for (const member of members) {
    const follower = followerOf(lead, member);
    if (member.isVoter) voters.push(follower?.voterId === member.voterId ? follower : undefined);
  }
  const leader = lead.followers.get(self);
  if (leader === undefined || !voters.includes(leader)) return undefined;
  // Half of the voters can be a quorum, but their commit waits for one more voter.
  if (2 * PAIR === voters.length) return undefined;
  return (follower) => {
    // A follower with a disk has not accepted before its write ends, and an unknown process may have a disk.
    if (follower === leader || follower.settings.process?.hasDisk !== false) return false;
    const hasOldest = voters[0] === leader || voters[0] === follower;
    return isQuorumOf(rule, PAIR, voters.length, hasOldest) && voters.includes(follower);
  };
}

/** Whether a change gives a lock straight from its holder to a waiting claim. */
export function passesLock(
  before: ReplicatedState | undefined,
  { grants }: ReplicatedChange,
): boolean {
  return grants.some(({ key }) => key.startsWith("lock:") && before?.grants.has(key) === true);
}

/**
 * The names of the followers that need not get a change at once. The commit rests on the followers
 * that get a grant, or else on the most current follower.
 * @param early followers that each complete the quorum
 */
export function bystandersOf(
  early: readonly Follower[],
  { grants }: ReplicatedChange,
): Set<string> {
  const names = new Set<string>();
  let current: Follower | undefined;
  for (const follower of early) {
    if (grants.every(({ run }) => run !== follower.run)) names.add(follower.name);
    if (follower.version > (current?.version ?? -1)) current = follower;
  }
  if (current !== undefined && names.size === early.length) names.delete(current.name);
  return names;
}

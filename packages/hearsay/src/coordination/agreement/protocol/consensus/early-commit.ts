/**
 * Early commits: a lock passes to the next holder in one round trip if the leader and that holder
 * form a quorum, as they do with three voters.
 *
 *     holder ── release ──▶ leader ── publish ──▶ next holder, which accepts and commits
 *
 * The leader accepts a change before it sends the change. A follower that completes the quorum
 * therefore knows that the change is chosen, like a Paxos acceptor that is also a learner.
 *
 * The commit then needs no further follower. While a lock passes from holder to holder, or a claim
 * closely follows a release, the other followers get the change with their next message, which
 * nearly halves the number of packets.
 * @see Moraru, Andersen and Kaminsky 2013, There Is More Consensus in Egalitarian Parliaments
 * ("thrifty")
 * @module
 */
import { isLock } from "../replicated-state.ts";
import type { ReplicatedState, ReplicatedChange } from "../replicated-state.ts";
import { followerOf } from "./follower-quorums.ts";
import { isLeased, isQuorumOf } from "../quorums.ts";
import type { RingStep } from "../ring-state.ts";
import type { LeaderState, Follower } from "../leader-state.ts";

/**
 * The longest delay before a change is sent to a follower that the commit does not need. If the
 * next holder of a lock is paused, the ring's other locks are delayed by this time.
 */
export const BYSTANDER_DELAY_MS = 5;

/** The size of a quorum that consists of the leader and one follower. */
const PAIR = 2;

/**
 * Returns a predicate that tells whether a follower may commit the leader's latest change as soon
 * as it has accepted the change. Returns `undefined` if no follower may commit early.
 */
export function earlyCommitTest(
  { ring, self }: RingStep,
  lead: LeaderState,
  change: ReplicatedChange,
): ((follower: Follower) => boolean) | undefined {
  const { rule } = ring;
  const { members, prior } = ring.replicated as ReplicatedState;
  if (!isLeased(rule) || rule === "arbiter" || lead.committedVersion === 0) return undefined;
  // A view must take effect at the leader first. That is not necessary for records, because the
  // leader answers no read of a key while a write of that key is in flight.
  if (change.members.length + change.removed.length > 0 || prior !== members) return undefined;
  // The follower that casts the vote of each voter, starting with the oldest voter.
  const voters: (Follower | undefined)[] = [];
  for (const member of members) {
    const follower = followerOf(lead, member);
    if (member.isVoter) voters.push(follower?.voterId === member.voterId ? follower : undefined);
  }
  const leader = lead.followers.get(self);
  if (leader === undefined || !voters.includes(leader)) return undefined;
  // Exactly half of the voters can be a quorum, but a commit then waits for one more voter.
  if (2 * PAIR === voters.length) return undefined;
  return (follower) => {
    // A follower with a disk accepts a change only when its write has completed, and an unknown
    // process may have a disk.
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
  return grants.some(({ key }) => isLock(key) && before?.grants.has(key) === true);
}

/**
 * Returns the names of the followers that do not need a change immediately. The commit relies on
 * the followers that receive a grant or, if there are none, on the most up-to-date follower.
 * @param early the followers that each form a quorum with the leader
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

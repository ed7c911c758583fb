/**
 * Standby voters: members that vote in a ring of locks although they have not asked for a lock.
 *
 * A ring that `node.lock` opens may have a single user, whose crash would leave no voter. The
 * ring's leader therefore announces that it wants voters, and the first members in rendezvous order
 * join with the weight 0. They leave when the ring has no users any more, or has enough users to
 * need no standby voters.
 * @module
 */
import { Rendezvous } from "../../../../cluster/ownership/index.ts";
import type { ClusterState } from "../cluster-state.ts";
import type { ViewMember } from "../replicated-state.ts";
import type { RingState, RingStep } from "../ring-state.ts";
import { ENOUGH_VOTERS } from "../quorums.ts";

/** Whether the leader should announce that it wants standby voters. */
export function wantsVoters(ring: Readonly<RingState>, voters: readonly ViewMember[]): boolean {
  return ring.takesStandbys && voters.length < ENOUGH_VOTERS && voters.some(isUser);
}

/** Whether this node should join a ring that it does not have open. */
export function isInvited(cluster: ClusterState, ring: string, self: string): boolean {
  const hint = cluster.hintOf(ring);
  if (hint?.wantsVoters !== true || !cluster.participates(hint.leaderName)) return false;
  const names = [self, ...cluster.participants].filter((name) => !hint.witnesses.includes(name));
  const ranking = new Rendezvous(names.map((name) => ({ name, weight: 1 })));
  return ranking.owners(ring, ENOUGH_VOTERS - hint.witnesses.length).includes(self);
}

/**
 * Whether a new ring holds back its first grant, for one heartbeat at most, until the standbys have
 * joined.
 */
export function awaitsStandbys(step: RingStep, view: readonly ViewMember[]): boolean {
  const { ring, cluster, now, timing } = step;
  if (!ring.takesStandbys || now >= (ring.role.lead?.electedAt ?? -Infinity) + timing.heartbeatMs)
    return false;
  const possible = Math.min(ENOUGH_VOTERS, cluster.participants.length + 1);
  return ring.replicated?.lastToken === 0 && view.length < possible;
}

/** Whether a standby voter can leave a ring with this committed view. */
export function needsNoStandby(view: readonly ViewMember[]): boolean {
  const users = view.filter(isUser);
  return users.length === 0 || users.filter(({ isVoter }) => isVoter).length >= ENOUGH_VOTERS;
}

function isUser({ weight }: ViewMember): boolean {
  return weight > 0;
}

/**
 * What a leader knows of its followers: which of them answer, and whether they are a quorum.
 * @module
 */
import type { ViewMember } from "../replicated-state.ts";
import type { RingStep, RingFacts } from "../ring-state.ts";
import type { Follower, LeaderState } from "../leader-state.ts";
import { later } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import { viewsOf } from "../replicated-state.ts";
import { isLeased, isQuorumOf, minMembers } from "../quorums.ts";
import { SILENT_HEARTBEATS } from "../timing.ts";
import type { AgreementTiming } from "../timing.ts";

export function followerOf(lead: LeaderState, { name, run }: ViewMember): Follower | undefined {
  const follower = lead.followers.get(name);
  return follower?.run === run ? follower : undefined;
}

export function isAnswering({ missedHeartbeats }: Follower): boolean {
  return missedHeartbeats <= SILENT_HEARTBEATS;
}

/**
 * Whether a member has stopped answering. A member that has not registered yet gets as much time as
 * any other member.
 */
export function isSilent({ cluster }: RingStep, lead: LeaderState, member: ViewMember): boolean {
  const { name, run } = member;
  if (cluster.hasExited(member)) return true;
  const follower = lead.followers.get(name);
  if (follower !== undefined) return follower.run !== run || !isAnswering(follower);
  return cluster.is(name, "gone") || lead.closed.has(name) || lead.heartbeats > SILENT_HEARTBEATS;
}

/** Whether the followers that satisfy `passes` form a quorum in each view that may be in force. */
export function hasQuorum(
  { ring: { replicated, rule }, cluster, now, timing }: RingFacts,
  lead: LeaderState,
  passes: (follower: Follower) => boolean,
  views: readonly (readonly ViewMember[])[] = replicated === undefined ? [] : viewsOf(replicated),
): boolean {
  const voterIds = new Set<number>();
  for (const follower of lead.followers.values())
    if (passes(follower)) voterIds.add(follower.voterId);
  // Without leases, only reachable members count, so each side of a partition has its own quorum.
  const isHere = ({ name, voterId }: ViewMember): boolean => {
    const follower = lead.followers.get(name);
    if (follower !== undefined) return follower.voterId === voterId;
    if (cluster.is(name, "gone") || lead.closed.has(name)) return false;
    return cluster.live.has(name) || now < unlistedUntil(lead, timing);
  };
  return views.every((view) => {
    let count = 0;
    let all = 0;
    let hasOldest = false;
    for (const member of view) {
      if (!member.isVoter || !(isLeased(rule) || isHere(member))) continue;
      all++;
      if (!voterIds.has(member.voterId)) continue;
      count++;
      hasOldest ||= all === 1;
    }
    return isQuorumOf(rule, count, all, hasOldest);
  });
}

/**
 * Whether at least as many members as the fixed quorum satisfy `passes`. Always true under a policy
 * without a fixed quorum.
 */
export function meetsFixedQuorum(
  { ring }: RingStep,
  lead: LeaderState,
  passes: (follower: Follower) => boolean,
): boolean {
  const min = minMembers(ring.rule);
  if (min === 0) return true;
  return (
    [...lead.followers.values()].filter((one) => one.settings.isEligible && passes(one)).length >=
    min
  );
}

/**
 * Without a policy, a member of the view that membership does not list counts towards quorums only
 * until the returned time, because it may have died before this node joined.
 */
export function unlistedUntil({ electedAt }: LeaderState, timing: AgreementTiming): Instant {
  return later(electedAt, timing.graceMs);
}

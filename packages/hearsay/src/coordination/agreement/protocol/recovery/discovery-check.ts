/**
 * Invariant: a candidate bootstraps a ring, or recovers it without a quorum, only if every address
 * in discovery's list is accounted for (`unansweredInstances`).
 *
 * Evidence that the known voters have exited is not enough, because they may have admitted members
 * that this node never saw. Discovery lists those members, so they must answer, and their later
 * state then wins the election.
 *
 * The check is only as complete as the list. `"listed-majority"` also assumes that an unlisted
 * instance stops acting, which is false if the instance still has a quorum on its side of a
 * partition.
 * @see docs/protocols/recovery.md
 * @module
 */
import { later, SECOND_MS } from "../../../../core/kernel/index.ts";
import type { Address, Instant } from "../../../../core/kernel/index.ts";
import type { ViewMember } from "../replicated-state.ts";
import type { Election, ListObstacle, CandidateFacts } from "../ring-state.ts";

/**
 * Under `"listed-majority"`, a voter counts as gone when discovery has not listed it for this long.
 * A voter that has lost its quorum stops acting much earlier.
 */
export const UNLISTED_MS: number = 20 * SECOND_MS;

/**
 * Returns the reason why the discovery check forbids this candidate to bootstrap the ring, if there
 * is one.
 */
export function bootstrapObstacle(
  step: CandidateFacts,
  election: Election,
): ListObstacle | undefined {
  const { ring, cluster, now } = step;
  const { isExpected, latest, since } = cluster.instances;
  if (!isExpected) return undefined;
  if (latest === undefined) return { type: "noList" };
  // A list without this node is out of date, but all nodes that read it wait for the same entries,
  // and so find each other. An empty list connects no nodes.
  const isEmpty = !latest.hasSelf && latest.addresses.length === 0;
  if (isEmpty && !(ring.dropsUnlisted && now >= later(since, UNLISTED_MS)))
    return { type: "staleList" };
  return unansweredInstances(step, election);
}

/**
 * Returns the reason why the discovery check forbids a recovery, if there is one. The list must be
 * newer than `since`, so that it includes every admitted member.
 * @param since the last time when the lost voters could have admitted a member
 */
export function recoveryObstacle(
  step: CandidateFacts,
  election: Election,
  since: Instant,
): ListObstacle | undefined {
  const { latest } = step.cluster.instances;
  if (latest === undefined) return { type: "noList" };
  if (!latest.hasSelf || latest.asOf <= since) return { type: "staleList" };
  return unansweredInstances(step, election);
}

/**
 * Returns the time when this node learned that a member has exited. Returns `undefined` if no exit
 * is known, or if the member may return with its votes.
 */
export function exitOf({ cluster }: CandidateFacts, member: ViewMember): Instant | undefined {
  const { process, isVoter } = member;
  return process === undefined || (isVoter && process.hasDisk)
    ? undefined
    : cluster.exitedAt(process.id);
}

/**
 * Whether a member counts as gone under `"listed-majority"`. The list must include this node, and
 * must be requested after the member has been unlisted for `UNLISTED_MS` and after its leases
 * ended.
 */
export function isUnlisted(step: CandidateFacts, election: Election, name: string): boolean {
  const { ring, cluster, timing } = step;
  const { instances } = cluster;
  const { latest } = instances;
  if (!ring.dropsUnlisted || latest?.hasSelf !== true) return false;
  const address = cluster.addressOf(name);
  if (
    address !== undefined &&
    instances.has(address) &&
    !hasAnswerFromAddress(step, election, name)
  )
    return false;
  const since = (address && instances.unlistedSince(address)) ?? ring.leaderlessSince;
  const leasesEndAt = later(ring.leaderlessSince, timing.graceMs);
  return latest.askedAt >= Math.max(later(since as Instant, UNLISTED_MS), leasesEndAt);
}

/**
 * Whether a member has not answered, and an exact list has dropped it or another member has its
 * address. Such a member cannot bootstrap the ring elsewhere: if it is running, it reads the same
 * list, and waits for this node.
 */
export function isDroppedByExactList(
  step: CandidateFacts,
  election: Election,
  name: string,
): boolean {
  const { cluster, now } = step;
  const { isExact, hasSelf } = cluster.instances.latest ?? {};
  if (!isExact || !hasSelf || election.answers.has(name)) return false;
  return cluster.isLostFromList(name, now) || hasAnswerFromAddress(step, election, name);
}

/** Whether a bootstrap waits for members that the next exact list could drop. */
export function isBlockedWithExactList({ ring, cluster }: CandidateFacts): boolean {
  const isWaiting = ring.replicated === undefined && ring.awaited !== undefined;
  return isWaiting && cluster.instances.latest?.isExact === true;
}

function hasAnswerFromAddress(
  { cluster }: CandidateFacts,
  { answers }: Election,
  name: string,
): boolean {
  const address = cluster.addressOf(name);
  return [...answers.keys()].some((other) => cluster.addressOf(other) === address);
}

function unansweredInstances(
  step: CandidateFacts,
  { answers }: Election,
): ListObstacle | undefined {
  const { ring, cluster } = step;
  const { addresses = [], refusing = [], overdue = [] } = cluster.instances.latest ?? {};
  const waiting = new Set(ring.dropsUnlisted ? addresses : [...addresses, ...overdue]);
  for (const address of cluster.bystanders) waiting.delete(address);
  for (const name of answers.keys()) waiting.delete(cluster.addressOf(name) as Address);
  // A refused connection is no evidence of an exit. It accounts for an address only under
  // `"listed-majority"`, or if the last process at that address is known to have left or exited.
  const vacated = cluster.vacatedAddresses;
  for (const address of refusing)
    if (ring.dropsUnlisted || vacated.has(address)) waiting.delete(address);
  return waiting.size > 0 ? { type: "unanswered", addresses: [...waiting] } : undefined;
}

/** Like `isUnlisted`, but for a leader, which has no election and tracks the leases itself. */
export function isLongUnlisted({ ring, cluster }: CandidateFacts, name: string): boolean {
  const { latest } = cluster.instances;
  const address = cluster.addressOf(name);
  if (!ring.dropsUnlisted || latest?.hasSelf !== true || address === undefined) return false;
  const since = cluster.instances.unlistedSince(address);
  return since !== undefined && latest.askedAt >= later(since, UNLISTED_MS);
}

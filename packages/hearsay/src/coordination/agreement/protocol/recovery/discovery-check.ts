/**
 * The rule for bootstrapping a ring, and for recovering a ring without its dead voters: every
 * instance that discovery lists must have answered or be certainly gone.
 *
 * Evidence that the voters have exited is not enough. The dead voters may have committed a view
 * with new members that this node never saw, and those members may still act. But discovery lists
 * those members, so they must answer, and their later state then wins the election.
 * @see docs/protocols/recovery.md
 * @module
 */
import { later, SECOND_MS } from "../../../../core/kernel/index.ts";
import type { Address, Instant } from "../../../../core/kernel/index.ts";
import type { ViewMember } from "../replicated-state.ts";
import type { Election, ListObstacle, CandidateFacts } from "../ring-state.ts";

/**
 * With the policy `"listed-majority"`, a voter counts as gone when discovery has not listed it for
 * this long. A partitioned voter that has lost its quorum stops acting much earlier.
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
  // A list without this node is out of date, but is usable unless it is empty, because its entries
  // still connect all nodes that read it.
  const isEmpty = !latest.hasSelf && latest.addresses.length === 0;
  if (isEmpty && !(ring.dropsUnlisted && now >= later(since, UNLISTED_MS)))
    return { type: "staleList" };
  return unansweredInstances(step, election);
}

/**
 * Returns the reason why the discovery check forbids a recovery, if there is one.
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
 * Whether the ring's policy treats a missing member as gone, because discovery no longer lists it.
 */
export function isUnlisted(step: CandidateFacts, election: Election, name: string): boolean {
  const { ring, cluster, timing } = step;
  const { instances } = cluster;
  const { latest } = instances;
  if (!ring.dropsUnlisted || latest?.hasSelf !== true) return false;
  const address = cluster.addressOf(name);
  if (address !== undefined && instances.has(address) && !isReplaced(step, election, name))
    return false;
  const since = (address && instances.unlistedSince(address)) ?? ring.leaderlessSince;
  const leasesEndAt = later(ring.leaderlessSince, timing.graceMs);
  return latest.askedAt >= Math.max(later(since as Instant, UNLISTED_MS), leasesEndAt);
}

/**
 * Whether a member that has not answered is unable to bootstrap the ring elsewhere, although this
 * node has no evidence of its exit. That is the case if an exact list has dropped the member: even
 * if the member were running, it would read the same list, and wait for this node.
 */
export function isExemptFromCheck(step: CandidateFacts, election: Election, name: string): boolean {
  const { cluster, now } = step;
  const { isExact, hasSelf } = cluster.instances.latest ?? {};
  if (!isExact || !hasSelf || election.answers.has(name)) return false;
  return cluster.isLostFromList(name, now) || isReplaced(step, election, name);
}

/**
 * Whether the next list may end the ring's wait for members that could be on the other side of a
 * partition.
 */
export function awaitsDrop({ ring, cluster }: CandidateFacts): boolean {
  const isWaiting = ring.replicated === undefined && ring.awaited !== undefined;
  return isWaiting && cluster.instances.latest?.isExact === true;
}

/** Whether another member has answered from the address of a missing member. */
function isReplaced({ cluster }: CandidateFacts, { answers }: Election, name: string): boolean {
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
  // A refused connection is no evidence of an exit. It only shows that no new process has replaced
  // a process that is known to have left or exited.
  const vacated = cluster.vacatedAddresses;
  for (const address of refusing)
    if (ring.dropsUnlisted || vacated.has(address)) waiting.delete(address);
  return waiting.size > 0 ? { type: "unanswered", addresses: [...waiting] } : undefined;
}

/**
 * Whether a leader under `"listed-majority"` treats a silent voter as gone, because discovery no
 * longer lists it.
 */
export function isLongUnlisted({ ring, cluster }: CandidateFacts, name: string): boolean {
  const { latest } = cluster.instances;
  const address = cluster.addressOf(name);
  if (!ring.dropsUnlisted || latest?.hasSelf !== true || address === undefined) return false;
  const since = cluster.instances.unlistedSince(address);
  return since !== undefined && latest.askedAt >= later(since, UNLISTED_MS);
}

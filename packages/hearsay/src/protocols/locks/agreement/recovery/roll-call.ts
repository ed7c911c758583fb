/**
 * The rule for bootstrapping a ring, and for recovering one without its dead voters: every instance
 * that discovery lists has answered or is certainly gone.
 *
 * Evidence alone is not enough. The dead voters may have committed a view with new members that
 * this node never saw, and those members may still act. But discovery lists them, so they must
 * answer, and their later ledger then wins the election.
 * @see docs/decisions/0064-one-rule-for-bootstrap-and-recovery.md
 * @module
 */
import { later, SECOND_MS } from "../../../../core/kernel/index.ts";
import type { Address, Instant } from "../../../../core/kernel/index.ts";
import type { ViewMember } from "../consensus/ledger.ts";
import type { Election, ListObstacle, RingStep } from "../ring-state.ts";

/**
 * With the policy `"listed-majority"`, a voter counts as gone when discovery has not listed it for
 * this long. A partitioned voter that has lost its quorum stops acting well before.
 */
export const UNLISTED_MS: number = 20 * SECOND_MS;

/** Whether the rule allows this candidate to bootstrap the ring. If not, the ring records why. */
export function mayBootstrap(step: RingStep, election: Election): boolean {
  const { ring, cluster, now } = step;
  const { isExpected, latest, since } = cluster.instances;
  if (!isExpected) return true;
  if (latest === undefined) return refuse(step, { type: "noList" });
  // A list without this node is out of date. Its entries still connect all nodes that read it.
  const isEmpty = !latest.hasSelf && latest.addresses.length === 0;
  if (isEmpty && !(ring.dropsUnlisted && now >= later(since, UNLISTED_MS)))
    return refuse(step, { type: "staleList" });
  return haveAllAnswered(step, election);
}

/**
 * The same for a recovery.
 * @param since when the lost voters could last have admitted a member
 */
export function mayRecoverByList(step: RingStep, election: Election, since: Instant): boolean {
  const { latest } = step.cluster.instances;
  if (latest === undefined) return refuse(step, { type: "noList" });
  if (!latest.hasSelf || latest.asOf <= since) return refuse(step, { type: "staleList" });
  return haveAllAnswered(step, election) && election.startedAt > since;
}

/** When this node learned that a member has exited, unless the member may return with its votes. */
export function exitOf({ cluster }: RingStep, member: ViewMember): Instant | undefined {
  const { process, isVoter } = member;
  return process === undefined || (isVoter && process.hasDisk)
    ? undefined
    : cluster.exitedAt(process.id);
}

/** Whether the ring's policy gives up a missing member, because discovery no longer lists it. */
export function isUnlisted(step: RingStep, election: Election, name: string): boolean {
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
 * node has no evidence of its exit. An exact list has dropped the member. Even if the member were
 * running, it would read the same list, and wait for this node.
 */
export function isOutOfRollCall(step: RingStep, election: Election, name: string): boolean {
  const { cluster, now } = step;
  const { isExact, hasSelf } = cluster.instances.latest ?? {};
  if (!isExact || !hasSelf || election.answers.has(name)) return false;
  return cluster.isLostFromList(name, now) || isReplaced(step, election, name);
}

/** Whether the next list may end the ring's wait for members on another side. */
export function awaitsDrop({ ring, cluster }: RingStep): boolean {
  const isWaiting = ring.ledger === undefined && ring.awaited !== undefined;
  return isWaiting && cluster.instances.latest?.isExact === true;
}

/** Whether another member has answered from the address of a missing member. */
function isReplaced({ cluster }: RingStep, { answers }: Election, name: string): boolean {
  const address = cluster.addressOf(name);
  return [...answers.keys()].some((other) => cluster.addressOf(other) === address);
}

function haveAllAnswered(step: RingStep, { answers }: Election): boolean {
  const { ring, cluster } = step;
  const { addresses = [], refusing = [], overdue = [] } = cluster.instances.latest ?? {};
  const waiting = new Set(ring.dropsUnlisted ? addresses : [...addresses, ...overdue]);
  for (const address of cluster.bystanders) waiting.delete(address);
  for (const name of answers.keys()) waiting.delete(cluster.addressOf(name) as Address);
  // A refusal is no evidence. It only shows that no new process has replaced one that has exited.
  const vacated = cluster.vacatedAddresses;
  for (const address of refusing)
    if (ring.dropsUnlisted || vacated.has(address)) waiting.delete(address);
  if (waiting.size > 0) return refuse(step, { type: "unanswered", addresses: [...waiting] });
  ring.obstacle = undefined;
  return true;
}

function refuse({ ring }: RingStep, obstacle: ListObstacle): false {
  ring.obstacle = obstacle;
  return false;
}

/**
 * Invariant: a candidate bootstraps a ring, or recovers it without a quorum, only if every address
 * in discovery's list is accounted for (`unansweredInstances`).
 *
 * Evidence that the known voters have exited is not enough, because they may have admitted members
 * that this node never saw. Discovery lists those members, so they must answer, and their later
 * state then wins the election.
 *
 * The check is only as complete as the list.
 * @see docs/protocols/recovery.md
 * @module
 */
import { later } from "../../../../core/kernel/index.ts";
import type { Address, Instant } from "../../../../core/kernel/index.ts";
import type { Election, ListObstacle, CandidateFacts } from "../ring-state.ts";
import { UNLISTED_MS } from "../instance-list.ts";
import { withoutCrashed } from "./endings.ts";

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
 * Whether a member has not answered, and an exact list has dropped it or another member has its
 * address. Such a member cannot bootstrap the ring elsewhere: if it is running, it reads the same
 * list, and waits for this node.
 */
export function isDroppedByExactList(
  { cluster, now }: CandidateFacts,
  election: Election,
  name: string,
): boolean {
  const { isExact, hasSelf } = cluster.instances.latest ?? {};
  if (!isExact || !hasSelf || election.answers.has(name)) return false;
  const isAtAddress = (other: string): boolean =>
    cluster.addressOf(other) === cluster.addressOf(name);
  return cluster.isLostFromList(name, now) || election.answers.keys().some(isAtAddress);
}

/** Whether a bootstrap waits for members that the next exact list could drop. */
export function isBlockedWithExactList({ ring, cluster }: CandidateFacts): boolean {
  const isWaiting = ring.replicated === undefined && ring.awaited !== undefined;
  return isWaiting && cluster.instances.latest?.isExact === true;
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
  for (const address of ring.dropsUnlisted ? refusing : cluster.vacatedAmong(refusing))
    waiting.delete(address);
  const silent = withoutCrashed(step, [...waiting]);
  return silent.length > 0 ? { type: "unanswered", addresses: silent } : undefined;
}

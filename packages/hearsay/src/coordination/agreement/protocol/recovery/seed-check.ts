/**
 * The rules of `seed-list.ts` for one ring: which voters call the seeds, and when a candidate
 * without a complete list of instances may bootstrap the ring.
 * @see docs/protocols/recovery.md#seeds-and-incomplete-lists
 * @module
 */
import type { Instant } from "../../../../core/kernel/index.ts";
import { hasQuorums } from "../quorums.ts";
import { isPlaceholder } from "../replicated-state.ts";
import type { ViewMember } from "../replicated-state.ts";
import type { CandidateFacts, Election, ListObstacle, RingFacts } from "../ring-state.ts";

/** Voters that call the seeds beside the leader. The number is fixed, so the load on a seed is too. */
const CALLERS = 3;

/**
 * Whether this node calls the seeds for a ring. The leader calls because it is known to run, and
 * the oldest voters call because a ring can lack a leader. Voters that are seeds come last, since
 * they are the nodes that must be found. A ring that silent seeds block calls to learn of a change.
 */
export function callsSeeds({ ring, cluster }: RingFacts): boolean {
  if (ring.hasLeft || !hasQuorums(ring.rule)) return false;
  if (ring.role.lead !== undefined || ring.obstacle?.type === "silentSeeds") return true;
  const others: ViewMember[] = [];
  const seeds: ViewMember[] = [];
  for (const member of ring.replicated?.members ?? []) {
    const isSelf = member.run === ring.run;
    if (!member.isVoter || isPlaceholder(member) || cluster.isGone(member.name)) continue;
    const address = isSelf ? cluster.address : cluster.addressOf(member.name);
    (cluster.seeds.has(address) ? seeds : others).push(member);
    if (others.length === CALLERS) break;
  }
  return [...others, ...seeds].slice(0, CALLERS).some(({ run }) => run === ring.run);
}

/** Whether a call from the voters of this ring may still be on its way to this node. */
export function awaitsCall(
  { ring, cluster }: Pick<RingFacts, "ring" | "cluster">,
  at: Instant,
): boolean {
  return hasQuorums(ring.rule) && !ring.dropsUnlisted && at < cluster.seeds.waitEndsAt;
}

/**
 * Whether an election began too early to bootstrap the ring. A member that no longer counts as
 * starting has finished its own wait, so a new node in an old cluster need not wait again.
 */
export function isTooEarly(facts: CandidateFacts, election: Election): boolean {
  return awaitsCall(facts, election.startedAt) && !hasEstablishedAnswer(election);
}

/**
 * The older members that may have called this node for the ring, and were cut off before they
 * could answer it. Any other older member that answers would know of that ring.
 */
export function missingCallers(facts: CandidateFacts, election: Election): string[] {
  const { ring, cluster } = facts;
  if (!awaitsCall(facts, ring.leaderlessSince) || hasEstablishedAnswer(election)) return [];
  const older = [...cluster.seeds.olderMembers];
  if (older.some((name) => election.answers.has(name))) return [];
  return older.filter((name) => !cluster.hasEnded(name) && !cluster.isExitedMember(name));
}

/** Silent seeds may be a majority that runs the ring. A fixed quorum needs no majority. */
export function seedObstacle(
  { ring, cluster }: Pick<RingFacts, "ring" | "cluster">,
  members: number,
): ListObstacle | undefined {
  if (ring.dropsUnlisted || typeof ring.rule === "number") return undefined;
  const addresses = cluster.silentSeeds;
  return addresses.length >= members ? { type: "silentSeeds", addresses } : undefined;
}

function hasEstablishedAnswer({ answers }: Election): boolean {
  return [...answers.values()].some(({ rule, isStarting }) => rule === "" && !isStarting);
}

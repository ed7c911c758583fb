/**
 * Applies the rules of `seed-list.ts` to one ring: which voters periodically contact ("call") the
 * seeds, and when a candidate without a complete list of instances may bootstrap the ring.
 * @see docs/protocols/recovery.md#seeds-and-incomplete-lists
 * @module
 */
import type { Instant } from "../../../../core/kernel/index.ts";
import { hasQuorums } from "../quorums.ts";
import { isPlaceholder } from "../replicated-state.ts";
import type { ViewMember } from "../replicated-state.ts";
import type {
  CandidateFacts,
  Election,
  ListObstacle,
  NodeFacts,
  RingFacts,
} from "../ring-state.ts";

/**
 * The number of voters that call the seeds in addition to the leader. The number is fixed, so the
 * load on a seed is constant.
 */
const CALLERS = 3;

/**
 * Whether this node calls the seeds for a ring. The leader calls because it is known to be running,
 * and the oldest voters call because a ring can lack a leader. Voters that are seeds come last,
 * since they are the nodes that must be found. A node whose bootstrap is blocked by silent seeds
 * or by another member's disk also calls, so that it notices when they return.
 */
export function callsSeeds({ ring, cluster }: RingFacts): boolean {
  if (ring.hasLeft || !hasQuorums(ring.rule)) return false;
  if (ring.role.lead !== undefined || ring.obstacle?.type === "silentSeeds") return true;
  if (ring.replicated === undefined && cluster.offlineStates.has(ring.name)) return true;
  const others: ViewMember[] = [];
  const seeds: ViewMember[] = [];
  for (const member of ring.replicated?.members ?? []) {
    const isSelf = member.run === ring.run;
    if (!member.isVoter || isPlaceholder(member) || cluster.isGone(member.name)) continue;
    // A voter behind a partition cannot call a seed that restarts on this side.
    if (ring.role.leader === undefined && ring.unanswered.has(member.name)) continue;
    const address = isSelf ? cluster.address : cluster.addressOf(member.name);
    (cluster.seeds.has(address) ? seeds : others).push(member);
    if (others.length === CALLERS) break;
  }
  return [...others, ...seeds].slice(0, CALLERS).some(({ run }) => run === ring.run);
}

/**
 * Whether this node must still wait for the voters of an existing ring to call it. A node that has
 * given up on its seeds would wait forever, which `"listed-majority"` does not.
 */
export function awaitsCall(
  { ring, cluster }: Pick<RingFacts, "ring" | "cluster">,
  at: Instant,
): boolean {
  if (ring.dropsUnlisted && cluster.seeds.isAlone) return false;
  return hasQuorums(ring.rule) && at < cluster.seeds.waitEndsAt;
}

/**
 * Whether an election began too early to bootstrap the ring. A member that no longer counts as
 * starting has finished its own wait, so a new node in an old cluster need not wait again.
 */
export function isTooEarly(facts: CandidateFacts, election: Election): boolean {
  return awaitsCall(facts, election.startedAt) && !hasEstablishedAnswer(election);
}

/**
 * Returns the older members that may have called this node on behalf of the ring, and were
 * partitioned before they could answer in the election. Any other older member that answers would
 * know of that ring.
 */
export function missingCallers(facts: CandidateFacts, election: Election): string[] {
  const { ring, cluster } = facts;
  if (!awaitsCall(facts, ring.leaderlessSince) || hasEstablishedAnswer(election)) return [];
  const older = [...cluster.seeds.olderMembers];
  if (older.some((name) => election.answers.has(name))) return [];
  return older.filter((name) => !cluster.hasEnded(name) && !cluster.isExitedMember(name));
}

/**
 * Blocks a bootstrap if the silent seeds could be a majority that already runs the ring. The check
 * does not apply to a fixed quorum, which needs no majority.
 */
export function seedObstacle(
  { ring, cluster }: Pick<RingFacts, "ring" | "cluster">,
  members: number,
): ListObstacle | undefined {
  if (typeof ring.rule === "number") return undefined;
  const addresses = cluster.silentSeeds;
  return addresses.length >= members ? { type: "silentSeeds", addresses } : undefined;
}

/**
 * Blocks a bootstrap if the side of a lost seed may bootstrap the ring too, according to this node
 * or to a member that has answered.
 */
export function lostSeedObstacle(
  { ring, cluster }: CandidateFacts,
  { answers }: Election,
): ListObstacle | undefined {
  if (typeof ring.rule === "number") return undefined;
  const isPresent = (name: string): boolean =>
    answers.has(name) || (cluster.live.has(name) && !cluster.participates(name));
  // A side that has all running seeds loses no seed, so it stops counting this side after a minute.
  // `"listed-majority"` accepts that risk, so that jobs outlive the host of the only seed.
  const needsSeed = !ring.dropsUnlisted && !cluster.hasLiveSeed;
  const own = needsSeed ? cluster.lostSeeds : cluster.outvotingSeeds(ring.rule, isPresent);
  const reported = [...answers.values()].flatMap(({ lostSeeds = [] }) => lostSeeds);
  const lost = [...new Set([...own, ...reported])].filter(
    (name) => !answers.has(name) && !cluster.isDismissed(name),
  );
  return lost.length > 0
    ? { type: "silentSeeds", addresses: cluster.silentSeeds, lost }
    : undefined;
}

/** Returns the `lostSeeds` for a status, from which a candidate that joined later learns of them. */
export function reportedLostSeeds(
  { cluster, self }: NodeFacts,
  rule: string,
): string[] | undefined {
  const lost = cluster.outvotingSeeds(rule, (name) => name === self || cluster.live.has(name));
  return lost.length > 0 ? lost : undefined;
}

function hasEstablishedAnswer({ answers }: Election): boolean {
  return [...answers.values()].some(({ rule, isStarting }) => rule === "" && !isStarting);
}

/**
 * Applies the rules of `seed-list.ts` to one ring: which voters periodically contact ("call") the
 * seeds, and when a candidate without a complete list of instances may bootstrap the ring.
 * @see docs/protocols/recovery.md#seeds-and-incomplete-lists
 * @module
 */
import { NEVER, OUTAGE_MS } from "../../../../core/kernel/index.ts";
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
import type { RingStatus } from "../wire.ts";
import { isWrittenOff, withoutCrashed } from "./endings.ts";

/**
 * The number of voters that call the seeds in addition to the leader. The number is fixed, so the
 * load on a seed is constant.
 */
const CALLERS = 3;

/**
 * Whether this node calls the seeds for a ring, so that a restarted seed learns of the ring before
 * it bootstraps another. These nodes call:
 *
 * - The leader, and `CALLERS` of the oldest voters, because a ring can lack a leader. Without a
 *   leader, other members replace the missing voters. Seeds come last, since they must be found.
 * - A node that waits for silent seeds or for another member's disk, to notice their return.
 * - A node without a replicated state whose seeds are gone, because voters call only seeds.
 */
export function callsSeeds({ ring, cluster }: RingFacts): boolean {
  if (ring.hasLeft || !usesCalls(ring)) return false;
  if (ring.role.lead !== undefined || ring.obstacle?.type === "silentSeeds") return true;
  if (ring.replicated === undefined && cluster.offlineStates.has(ring.name)) return true;
  if (ring.replicated === undefined && !ring.isDormant && hasLostSeeds(cluster)) return true;
  const others: ViewMember[] = [];
  const nonVoters: ViewMember[] = [];
  const seeds: ViewMember[] = [];
  const hasLeader = ring.role.leader !== undefined;
  for (const member of ring.replicated?.members ?? []) {
    const isSelf = member.run === ring.run;
    if (!member.isVoter && hasLeader) continue;
    if (isPlaceholder(member) || cluster.is(member.name, "gone")) continue;
    // A voter behind a partition cannot call a seed that restarts on this side.
    if (!hasLeader && ring.unanswered.has(member.name)) continue;
    const address = isSelf ? cluster.address : cluster.addressOf(member.name);
    (cluster.seeds.has(address) ? seeds : member.isVoter ? others : nonVoters).push(member);
    if (others.length === CALLERS) break;
  }
  return [...others, ...nonVoters, ...seeds].slice(0, CALLERS).some(({ run }) => run === ring.run);
}

/** An arbiter's record reveals a running ring, and a map with the policy `"all"` has its own calls. */
function usesCalls({ rule, kind }: RingFacts["ring"]): boolean {
  return hasQuorums(rule) || (rule === "all" && kind === "program");
}

function hasLostSeeds({ seeds, hasLiveSeed }: NodeFacts["cluster"]): boolean {
  return seeds.hasAddresses && !seeds.isAlone && !hasLiveSeed;
}

/**
 * Whether this node calls the seeds although it may have no ring open. A seed that restarts on this
 * side of a partition can learn only from such a member that a ring may run on the other side.
 */
export function callsForLostMembers({ cluster, self }: NodeFacts): boolean {
  if (cluster.seeds.has(cluster.address)) return false;
  const { lacksCallers } = cluster;
  if (!lacksCallers && !cluster.mayHaveLostMajority) return false;
  const goesFirst = (name: string): boolean =>
    name < self && cluster.participates(name) && !cluster.seeds.has(cluster.addressOf(name));
  // Most nodes find enough earlier names at once, and need not list the lost members.
  const earlier = cluster.live.keys().filter(goesFirst).take(CALLERS).toArray();
  return earlier.length < CALLERS && (lacksCallers || cluster.lostMajority.length > 0);
}

/**
 * Whether this node must still wait for the voters of an existing ring to call it. Under
 * `"listed-majority"`, a node that reaches no seed does not wait, because its wait would never end.
 * Under `"all"`, neither does a node whose seeds do not resolve.
 */
export function awaitsCall(
  { ring, cluster }: Pick<RingFacts, "ring" | "cluster">,
  at: Instant,
): boolean {
  if (ring.dropsUnlisted && cluster.seeds.isAlone) return false;
  if (ring.rule === "all" && cluster.seeds.waitEndsAt === NEVER) return false;
  return usesCalls(ring) && at < cluster.seeds.waitEndsAt;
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
  return older.filter((name) => !cluster.is(name, "stopped"));
}

/**
 * Blocks a bootstrap if the silent seeds could be a majority that already runs the ring. The check
 * does not apply to a fixed quorum, which needs no majority.
 */
export function seedObstacle(facts: CandidateFacts, members: number): ListObstacle | undefined {
  if (typeof facts.ring.rule === "number") return undefined;
  const addresses = withoutCrashed(facts, facts.cluster.silentSeeds);
  return addresses.length >= members ? { type: "silentSeeds", addresses } : undefined;
}

/**
 * Blocks a bootstrap if lost members may bootstrap the ring too, according to this node or to a
 * member that has answered.
 *
 * If one side has all running seeds and the other side has the majority, one of them must wait.
 * Under `"listed-majority"` the minority waits, so that jobs outlive the host of the only seed.
 * Otherwise the side without a seed waits, which is safe even if the other side forgets it.
 */
export function lostSeedObstacle(
  facts: CandidateFacts,
  election: Election,
): ListObstacle | undefined {
  const { ring, cluster } = facts;
  const { answers } = election;
  if (typeof ring.rule === "number") return undefined;
  const isPresent = (name: string): boolean =>
    answers.has(name) || (cluster.live.has(name) && !cluster.participates(name));
  const needsSeed = !ring.dropsUnlisted && !cluster.hasLiveSeed;
  const own = needsSeed ? cluster.lostSeeds : cluster.outvotingSeeds(ring.rule, isPresent);
  const reported = [...answers.values()].flatMap(({ lostSeeds = [] }) => lostSeeds);
  const majority = ring.dropsUnlisted
    ? [cluster, ...answers.values()].flatMap(({ lostMajority = [] }) => lostMajority)
    : [];
  const unknown = unaskedSuspects(facts, election);
  const lost = [...new Set([...own, ...reported, ...majority, ...unknown])].filter(
    (name) => !answers.has(name) && !isWrittenOff(facts, answers, name),
  );
  return lost.length > 0
    ? { type: "silentSeeds", addresses: cluster.silentSeeds, lost }
    : undefined;
}

/**
 * Returns the recently suspected members that the election has not asked. They are not recorded as
 * lost, but may be running the ring.
 */
function unaskedSuspects(facts: CandidateFacts, { answers, asked }: Election): string[] {
  const { cluster } = facts;
  const reported = [...answers.values()].flatMap(({ suspects = [] }) => suspects);
  return [...suspectsOf(facts), ...reported].filter((name) =>
    cluster.live.has(name)
      ? cluster.participates(name) && !asked.has(name)
      : !cluster.hasDeparted(name),
  );
}

function suspectsOf({ cluster, now }: Pick<NodeFacts, "cluster" | "now">): string[] {
  return cluster.instances.isExpected ? [] : cluster.suspectedSince(now - OUTAGE_MS);
}

/** Returns the fields of a status from which a candidate that joined later learns of lost members. */
export function reportedLosses(
  { cluster, self, now }: NodeFacts,
  rule: string,
): Pick<RingStatus, "lostSeeds" | "lostMajority" | "suspects"> {
  const seeds = cluster.outvotingSeeds(rule, (name) => name === self || cluster.live.has(name));
  const relayed = [...cluster.relayed.values()]
    .flatMap(({ ofMajority }) => ofMajority)
    .filter((name) => !cluster.live.has(name) && !cluster.is(name, "ended"));
  const lostMajority = [...new Set([...cluster.lostMajority, ...relayed])];
  const suspects = suspectsOf({ cluster, now });
  return {
    lostSeeds: seeds.length > 0 ? seeds : undefined,
    lostMajority: lostMajority.length > 0 ? lostMajority : undefined,
    suspects: suspects.length > 0 ? suspects : undefined,
  };
}

function hasEstablishedAnswer({ answers }: Election): boolean {
  return [...answers.values()].some(({ rule, isStarting }) => rule === "" && !isStarting);
}

/**
 * Determines what happened to the members that are missing from an election, and whether they may
 * still act. Nothing here changes state.
 *
 * Invariant: a missing quorum must be explained by the fates that `endings.ts` accepts.
 * @see docs/protocols/recovery.md
 * @module
 */
import { OUTAGE_MS } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import { viewsOf } from "../replicated-state.ts";
import type { ReplicatedState, ViewMember } from "../replicated-state.ts";
import { isLeased, isQuorum } from "../quorums.ts";
import { hasObjection, supportersOf, votersOf } from "../consensus/vote-count.ts";
import type { CandidateFacts, Election } from "../ring-state.ts";
import type { RingStatus } from "../wire.ts";
import { isDroppedByExactList } from "./discovery-check.ts";
import { absenteeOf, endingOf, isWrittenOff, seenEndOf } from "./endings.ts";
import type { Ending } from "./endings.ts";
import { namedWitnesses, witnessProcesses } from "./witnesses.ts";

/** The voters that are gone with their state, and that may have had the only copies of a commit. */
export interface MemoryLoss {
  readonly cause: "restarted" | "dismissed" | "unlisted";
  readonly names: readonly string[];
}

/**
 * Members that failed longer than this before a ring was opened do not count at its bootstrap. A
 * longer time guards against longer partitions, but blocks a bootstrap after a scale-down.
 */
const FAILED_COUNT_MS = OUTAGE_MS;

/** The explanation for the voters that are missing from a quorum. */
interface Absence {
  readonly loss: MemoryLoss | undefined;
  /** Whether `forceLeave` alone has restored the quorum. */
  readonly isByOperator: boolean;
  /** The time after which the missing voters have certainly or presumably committed nothing. */
  readonly since: Instant;
  /** Whether this node has seen all absent members end, so that it needs no list. */
  readonly isSeen: boolean;
}

/**
 * Explains the absence of voters. Returns `undefined` while the absent voters could still form a
 * quorum elsewhere, or return with their votes.
 */
export function explainAbsence(
  step: CandidateFacts,
  election: Election,
  replicated: ReplicatedState,
): Absence | undefined {
  const { ring } = step;
  const { rule } = ring;
  const { answers } = election;
  const voterIds = new Set(
    Array.from(supportersOf(step, election).values(), ({ voterId }) => voterId),
  );
  const isPresent = ({ voterId }: ViewMember): boolean => voterIds.has(voterId);
  const isDismissed = (one: ViewMember): boolean =>
    !isPresent(one) && endingOf(step, absenteeOf(one), answers, "removed") !== undefined;
  const isRestarted = (one: ViewMember): boolean =>
    !isPresent(one) && endingOf(step, absenteeOf(one), answers, "restarted") !== undefined;
  const mayBringUpdates = (one: ViewMember): boolean => {
    const hasDisk = ring.disk.keepsState && one.isVoter && one.process?.hasDisk === true;
    return hasDisk && !isPresent(one) && !isRestarted(one);
  };
  const decides = (view: readonly ViewMember[], passes: (one: ViewMember) => boolean): boolean =>
    isQuorum(rule, votersOf(view, passes));
  const views = viewsOf(replicated);
  const remaining = views.map((view) => view.filter((one) => !isDismissed(one)));
  const isByOperator = remaining.every((view) => decides(view, isPresent));
  const areBack = remaining.every((view) => {
    if (decides(view, isPresent)) return true;
    // A restarted voter has no vote while the other voters could still form a quorum elsewhere.
    if (decides(view, (one) => !isRestarted(one))) return false;
    if (view.some(mayBringUpdates)) return false;
    return decides(view, (one) => isPresent(one) || isRestarted(one));
  });
  const missing = areBack
    ? []
    : remaining.flat().filter((one) => !isPresent(one) && !isRestarted(one));
  const stopOf = (one: ViewMember): Ending | undefined =>
    endingOf(step, absenteeOf(one), answers, "stopped");
  const endings = missing.flatMap((one) => stopOf(one) ?? []);
  // A member whose `process` is unknown may have a disk.
  const isUnknown = remaining.flat().some(({ process }) => process === undefined);
  if (!areBack && (isUnknown || endings.length < missing.length)) return undefined;
  const seen = seenEndOf(views.flat().flatMap((one) => (isPresent(one) ? [] : [stopOf(one)])));
  const since = seen ?? Math.max(ring.leaderlessSince, ...endings.map((one) => one.since));
  const isLost = (one: ViewMember): boolean =>
    isRestarted(one) || isDismissed(one) || missing.includes(one);
  const intact = intactVoters(election, replicated);
  const mayBeAhead = (one: ViewMember): boolean => !isPresent(one) && !intact.has(one.voterId);
  const lostView = views.find((view) => view.length > 0 && decides(view, mayBeAhead));
  const lost = lostView?.filter((one) => one.isVoter && mayBeAhead(one) && isLost(one)) ?? [];
  const isUnproven = endings.some(({ fate }) => fate === "unlisted");
  const cause = isUnproven ? "unlisted" : lost.some(isDismissed) ? "dismissed" : "restarted";
  const names = lost.map(({ name }) => name);
  return {
    loss: names.length > 0 ? { cause, names } : undefined,
    isByOperator,
    since: since as Instant,
    isSeen: seen !== undefined,
  };
}

/**
 * Returns the voters that cannot vote but have lost no commit, because they do not have the ring
 * open or have seen it end.
 */
function intactVoters({ answers }: Election, { members }: ReplicatedState): Set<number> {
  const voterIdOf = ({ rule, voterId, formerVoterId }: RingStatus): number | never[] =>
    rule === "" ? voterId : members.length === 0 ? formerVoterId : [];
  return new Set([...answers.values()].flatMap(voterIdOf));
}

/** Whether the ring may still be running on a witness (a voter that an announcement has named). */
function isAwaited(step: CandidateFacts, election: Election, name: string): boolean {
  const isHere = election.answers.has(name) || step.cluster.is(name, "ended");
  return !isHere && witnessEnding(step, election, name) === undefined;
}

export function witnessEnding(
  step: CandidateFacts,
  election: Election,
  name: string,
): Ending | undefined {
  const witness = { name, processes: witnessProcesses(step, election, name) };
  return endingOf(step, witness, election.answers);
}

/** Reports as lost the members whose disks this node waited for until an operator removed them. */
export function dismissedDisks({ ring, cluster }: CandidateFacts): MemoryLoss | undefined {
  const names = [...ring.memory.awaited].filter((name) => cluster.is(name, "dismissed"));
  return ring.disk.keepsState && names.length > 0 ? { cause: "dismissed", names } : undefined;
}

/** Whether a member's disk may still hold a replicated state that this election has not seen. */
export function mayShowState(
  { cluster }: CandidateFacts,
  { answers }: Election,
  name: string,
): boolean {
  const answer = answers.get(name);
  if (answer === undefined) return !cluster.is(name, "dismissed");
  return answer.isStarting && !showsState(answer);
}

/**
 * The successors that an operator has removed, or that have answered without a replicated state.
 */
export function lostSuccessors(
  { answers }: Election,
  successors: readonly string[],
): MemoryLoss | undefined {
  const names = successors.filter((name) => !showsState(answers.get(name)));
  const cause = names.every((name) => answers.has(name)) ? "restarted" : "dismissed";
  return names.length > 0 ? { cause, names } : undefined;
}

/**
 * Whether an answer shows that its sender has a replicated state. The answer for a
 * ring that is only stored on disk carries a term or a voter id.
 */
function showsState(answer: RingStatus | undefined): boolean {
  if (answer === undefined) return false;
  return answer.rule === ""
    ? answer.term > 0 || answer.voterId > 0
    : answer.position.historyId !== 0;
}

/** Returns the missing members that could bootstrap the ring on the other side of a partition. */
export function otherSide(step: CandidateFacts, election: Election): string[] {
  const { ring, cluster, self } = step;
  if (typeof ring.rule === "number") return [];
  const isMissing = (name: string): boolean =>
    !election.answers.has(name) && !cluster.is(name, "ended");
  const failed = cluster
    .failedSince(ring.leaderlessSince - FAILED_COUNT_MS)
    .filter((name) => !isWrittenOff(step, election.answers, name));
  const unmet = cluster.instances.isExpected ? [] : cluster.unmetVoters(self);
  // A live member that has not answered counts as missing, because it may be partitioned and not
  // yet declared dead. The exception is a member that does not take part in agreement.
  const cannotAnswer = (name: string): boolean =>
    !cluster.is(name, "gone") && !cluster.participates(name) && !unmet.includes(name);
  const isPresent = (name: string): boolean =>
    name === self || !isMissing(name) || cannotAnswer(name);
  const live = [...cluster.live.keys()].filter((name) => !cluster.is(name, "exited"));
  const others = [...live, ...failed, ...unmet].filter(
    (name) => !isDroppedByExactList(step, election, name),
  );
  const all = [self, ...others];
  if (all.every(isPresent)) return [];
  // Count former seeds for the other side, because they may have restarted there.
  const seeds = cluster.instances.isExpected ? [] : cluster.formerSeeds;
  const known = [...new Set([...all, ...seeds])].toSorted();
  const present = known.map((name) => all.includes(name) && isPresent(name));
  return isQuorum(ring.rule, present)
    ? []
    : known.filter((name) => all.includes(name) && !isPresent(name));
}

/**
 * Returns the witnesses (the voters that announcements have named) on which the ring may still be
 * running.
 */
export function missingWitnesses(step: CandidateFacts, election: Election): string[] {
  return namedWitnesses(election).filter((name) => isAwaited(step, election, name));
}

/**
 * Returns the missing voters that may have continued the ring. This node's replicated state may be
 * stale, and its voters may have left gracefully. Their answers then name their successors.
 */
export function missingSuccessors(
  step: CandidateFacts,
  election: Election,
  replicated: ReplicatedState,
): string[] {
  const known = new Set(viewsOf(replicated).flatMap((view) => view.map(({ name }) => name)));
  const named = [...election.answers.values()].flatMap((status) =>
    status.rule === "" ? status.witnesses : [],
  );
  return [...new Set(named)].filter((name) => !known.has(name) && isAwaited(step, election, name));
}

/**
 * Whether the answers from a few members show that a recovery may succeed. The recovery itself
 * needs the answers of all members.
 */
export function mayRecover(step: CandidateFacts, election: Election): boolean {
  const { replicated, rule } = step.ring;
  if (replicated === undefined || rule === "arbiter" || !isLeased(rule)) return false;
  if (hasObjection(step, election, supportersOf(step, election))) return false;
  return explainAbsence(step, election, replicated) !== undefined;
}

/**
 * Whether the ring may be running under another policy, either on a member that has answered or on
 * a leader that has not answered.
 */
export function mayRunOtherwise(step: CandidateFacts, election: Election): boolean {
  const { answers, pending } = election;
  const { ring, cluster } = step;
  const own = String(ring.rule);
  const hint = cluster.hintOf(ring.name);
  const isHinted = hint !== undefined && hint.rule !== own && pending.has(hint.leaderName);
  // Use the same tie-break as `hasObjection`. Otherwise both policies could bootstrap the ring at
  // the same moment.
  const isOther = ({ rule, position }: RingStatus): boolean =>
    rule !== "" && rule !== own && (position.historyId !== 0 || rule < own);
  return isHinted || [...answers.values()].some(isOther);
}

/**
 * Decides what a candidate may do with its votes: continue the ring, resume it, recover it,
 * bootstrap it, or wait. Only the first two keep everything that was committed.
 *
 * The decision is a pure function. Each `row` is a row of the table in the specification.
 * @see docs/protocols/recovery.md
 * @module
 */
import type { Instant } from "../../../../core/kernel/index.ts";
import { isAhead, isPlaceholder, viewsOf } from "../replicated-state.ts";
import type { ReplicatedState } from "../replicated-state.ts";
import { isLeased, minMembers } from "../quorums.ts";
import type { VoteCount } from "../consensus/vote-count.ts";
import { statePositionOf } from "../ring-state.ts";
import type { CandidateFacts, Election, ListObstacle } from "../ring-state.ts";
import type { RingStatus, StoredCopy } from "../wire.ts";
import {
  dismissedDisks,
  explainAbsence,
  lostSuccessors,
  mayShowState,
  missingSuccessors,
  missingWitnesses,
  otherSide,
  witnessEnding,
} from "./absence.ts";
import type { MemoryLoss } from "./absence.ts";
import { currentCopy } from "./current-copy.ts";
import { isWrittenOff, seenEndOf } from "./endings.ts";
import type { ElectionFindings } from "./findings.ts";
import { isOnlyRestored } from "./kept-states.ts";
import { laterStateHolder } from "./later-state.ts";
import { bootstrapObstacle, recoveryObstacle } from "./discovery-check.ts";
import { isOnlyDormant } from "./dormant-peers.ts";
import { isTooEarly, lostSeedObstacle, missingCallers, seedObstacle } from "./seed-check.ts";
import { lastKeepers, namedWitnesses, witnessesAfter } from "./witnesses.ts";

export type ElectionResult = {
  /**
   * A copy that is ahead of the candidate's replicated state. The ring continues its history, with
   * the rows of its snapshot.
   */
  readonly predecessor?: StoredCopy | undefined;
  /** The time after which the lost voters have granted nothing, if it is earlier than the vote. */
  readonly endedAt?: Instant | undefined;
} & (
  | { readonly type: "elected" }
  | { readonly type: "resumed" }
  | { readonly type: "bootstrapped" | "recovered"; readonly loss: MemoryLoss | undefined }
);

type Row =
  | "later state"
  | "new name"
  | "quorum"
  | "rival ring"
  | "restart"
  | "not unanimous"
  | "no policy"
  | "not all asked"
  | "doubt"
  | "no doubt"
  | "doubt ends"
  | "outdated copies"
  | "continued elsewhere"
  | "resumption"
  | "disks removed"
  | "successor missing"
  | "voter missing"
  | "operator"
  | "voters crashed"
  | "voters lost"
  | "new without policy"
  | "witness missing"
  | "minority"
  | "too few"
  | "too early"
  | "caller missing"
  | "new ring"
  | "ring lost";

interface RecoveryDecision {
  readonly row: Row;
  /** The result, which is absent if the candidate must wait. */
  readonly result?: ElectionResult;
  readonly findings?: ElectionFindings;
}

const ELECTED = { type: "elected" } as const;

export function decideRecovery(
  facts: CandidateFacts,
  election: Election,
  votes: VoteCount,
): RecoveryDecision {
  const { ring } = facts;
  const { replicated, rule, doubt } = ring;
  const isInDoubt = doubt !== undefined && facts.now >= doubt.from;
  if (replicated !== undefined && votes.hasQuorum) {
    if (laterStateHolder(ring) !== undefined) return { row: "later state" };
    // After the end of a ring, other members may have bootstrapped a new ring.
    const hasEnded =
      replicated.members.length === 0 && isOnlyRestored(ring) && ring.reported.isEligible;
    if (!hasEnded && !isInDoubt) return continuation(facts, election, replicated, votes);
  }
  if (!votes.isUnanimous) return { row: "not unanimous" };
  if (replicated !== undefined && !isLeased(rule)) return { row: "no policy", result: ELECTED };
  if (!election.isWide) return { row: "not all asked" };
  if (isInDoubt && votes.hasQuorum) return afterDoubt(facts, election, doubt.names);
  const answers = [...election.answers.values()];
  const states = answers
    .flatMap(({ offline }) => (offline?.rule === String(rule) ? offline : []))
    .filter(({ name }) => !facts.cluster.isSuccessorOf(ring.name, name));
  const copies = answers.flatMap(({ copy }) => copy ?? []);
  const { predecessor, successors } = currentCopy(statePositionOf(ring), copies, states);
  const keepers = predecessor === undefined ? lastKeepers(facts) : [];
  const awaited = [...new Set([...successors, ...keepers])].filter((name) =>
    mayShowState(facts, election, name),
  );
  if (awaited.length > 0) return wait("outdated copies", awaited);
  const decision = restart(facts, election, votes, lostSuccessors(election, successors));
  return decision.result ? { ...decision, result: { ...decision.result, predecessor } } : decision;
}

/**
 * The doubted members may have continued the ring, so each must answer or be written off. Only a
 * member that has kept its state can show that it has not continued.
 */
function afterDoubt(
  facts: CandidateFacts,
  election: Election,
  doubted: readonly string[],
): RecoveryDecision {
  const { answers } = election;
  const absent = doubted.filter((name) => !answers.has(name));
  const awaited = absent.filter(
    (name) => !facts.cluster.is(name, "stopped") && !isWrittenOff(facts, answers, name),
  );
  if (awaited.length > 0) return wait("doubt", awaited);
  const obstacle = bootstrapObstacle(facts, election);
  const isBlank = (answer?: RingStatus): boolean =>
    answer?.position.historyId === 0 && (answer.rule !== "" || answer.isStarting);
  const names = [...absent, ...doubted.filter((name) => isBlank(answers.get(name)))];
  if (names.length === 0) return proceed("no doubt", ELECTED, obstacle);
  const cause = absent.length > 0 ? "unlisted" : "restarted";
  return proceed("doubt ends", { type: "recovered", loss: { cause, names } }, obstacle);
}

/** @param lost the members whose disks have later states, but will not return */
function restart(
  facts: CandidateFacts,
  election: Election,
  votes: VoteCount,
  lost: MemoryLoss | undefined,
): RecoveryDecision {
  const { replicated } = facts.ring;
  if (replicated === undefined) return bootstrap(facts, election, votes, lost);
  return votes.hasQuorum
    ? resumption(facts, election, lost)
    : recovery(facts, election, replicated, lost);
}

/** The answers that show a replicated state of a ring that was bootstrapped separately. */
export function rivalsOf({ ring }: CandidateFacts, { answers }: Election): RingStatus[] {
  const { historyId } = statePositionOf(ring);
  return [...answers.values()].filter(
    ({ position }) => position.historyId !== 0 && position.historyId !== historyId,
  );
}

/**
 * Decides for a candidate with a quorum. If all supporters have restarted from their disks, a new
 * instance may have bootstrapped the ring while none of them was running. So every listed instance
 * must answer, and such a rival ring must have yielded.
 */
function continuation(
  facts: CandidateFacts,
  election: Election,
  replicated: ReplicatedState,
  { supporters }: VoteCount,
): RecoveryDecision {
  const members = viewsOf(replicated).flat();
  const runs = new Set(members.map(({ run }) => run));
  const evicted = new Set(members.filter(isPlaceholder).map(({ process }) => process?.id));
  const hasSurvivor = [...supporters.values()].some(
    ({ run, settings: { process } }) =>
      runs.has(run) || (process !== undefined && evicted.has(process.id)),
  );
  // A voter with a new name may run on one of several copies of a disk, each of which has this
  // quorum. It therefore asks all members first.
  const { self, ring } = facts;
  const isRenamed = members.some(({ name, voterId }) => voterId === ring.voterId && name !== self);
  const hasAskedAll = election.isWide && election.pending.size === 0;
  if (isRenamed && !hasSurvivor && !hasAskedAll && election.term === 0) return { row: "new name" };
  if (hasSurvivor || !facts.cluster.instances.isExpected || election.isUnrivaled)
    return { row: "quorum", result: ELECTED };
  // A younger ring yields when it is asked for its vote.
  const willYield = ({ position }: RingStatus): boolean =>
    election.term === 0 && isAhead(replicated.position, position);
  if (!rivalsOf(facts, election).every(willYield)) return { row: "rival ring" };
  const obstacle = bootstrapObstacle(facts, election);
  return { row: "restart", findings: { obstacle }, ...(!obstacle && { result: ELECTED }) };
}

/**
 * Decides whether an ended ring may resume. A recovery may have written off this quorum's disks, in
 * which case a member may know which voters have continued the ring.
 */
function resumption(
  facts: CandidateFacts,
  election: Election,
  lost: MemoryLoss | undefined,
): RecoveryDecision {
  const later = witnessesAfter(election, statePositionOf(facts.ring));
  const awaited = missingWitnesses(facts, election).filter((name) => later.includes(name));
  if (awaited.length > 0) return { row: "continued elsewhere", findings: { awaited } };
  const obstacle = bootstrapObstacle(facts, election);
  const loss = lost ?? dismissedDisks(facts);
  return loss === undefined
    ? proceed("resumption", { type: "resumed" }, obstacle)
    : proceed("disks removed", { type: "recovered", loss }, obstacle);
}

function recovery(
  facts: CandidateFacts,
  election: Election,
  replicated: ReplicatedState,
  lost: MemoryLoss | undefined,
): RecoveryDecision {
  const successors = missingSuccessors(facts, election, replicated);
  if (successors.length > 0) return wait("successor missing", successors);
  const absence = explainAbsence(facts, election, replicated);
  if (absence === undefined) return wait("voter missing");
  const result = { type: "recovered", loss: absence.loss ?? lost } as const;
  if (absence.isByOperator) return proceed("operator", result);
  if (absence.isSeen) return proceed("voters crashed", { ...result, endedAt: absence.since });
  return afterFreshCheck(facts, election, absence.since, "voters lost", result);
}

function bootstrap(
  facts: CandidateFacts,
  election: Election,
  votes: VoteCount,
  lost: MemoryLoss | undefined,
): RecoveryDecision {
  const { ring, cluster } = facts;
  const type = "bootstrapped";
  const eligible = [...votes.supporters.values()].filter(
    ({ settings }) => settings.isEligible,
  ).length;
  if (!isLeased(ring.rule)) {
    if (eligible === 0) return { row: "too few" };
    if (isTooEarly(facts, election)) return wait("too early");
    return { row: "new without policy", result: { type, loss: undefined } };
  }
  const witnesses = missingWitnesses(facts, election);
  if (witnesses.length > 0) return wait("witness missing", witnesses);
  const others = otherSide(facts, election);
  if (others.length > 0) return wait("minority", others);
  if (eligible < Math.max(1, minMembers(ring.rule))) return wait("too few");
  if (isTooEarly(facts, election)) return wait("too early");
  const callers = missingCallers(facts, election);
  if (callers.length > 0) return wait("caller missing", callers);
  const names = namedWitnesses(election).filter(
    (name) => !election.answers.has(name) && !cluster.is(name, "ended"),
  );
  if (names.length === 0) {
    const loss = lost ?? dismissedDisks(facts);
    const unanswered = bootstrapObstacle(facts, election);
    const isBlocked = unanswered !== undefined && !isOnlyDormant(facts, election, unanswered);
    const obstacle = isBlocked
      ? unanswered
      : (seedObstacle(facts, election.answers.size) ?? lostSeedObstacle(facts, election));
    return proceed("new ring", { type, loss }, obstacle);
  }
  // All voters of the ring are gone, but they may have admitted other members first.
  const endings = names.flatMap((name) => witnessEnding(facts, election, name) ?? []);
  const since = Math.max(...endings.map((one) => one.since)) as Instant;
  const cause = endings.some(({ fate }) => fate === "unlisted") ? "unlisted" : "restarted";
  const result = { type, loss: { cause, names }, endedAt: seenEndOf(endings) } as const;
  return afterFreshCheck(facts, election, since, "ring lost", result);
}

/**
 * @param since the last time when the lost voters could have admitted a member. Both the list and
 * the answers must be newer.
 */
function afterFreshCheck(
  facts: CandidateFacts,
  election: Election,
  since: Instant,
  row: Row,
  result: ElectionResult,
): RecoveryDecision {
  if (!facts.cluster.instances.isExpected) return proceed(row, result);
  const obstacle = recoveryObstacle(facts, election, since);
  if (obstacle === undefined && election.startedAt <= since) return wait(row);
  return proceed(row, result, obstacle);
}

/** Returns a decision with the result, unless the discovery check has found an obstacle. */
function proceed(row: Row, result: ElectionResult, obstacle?: ListObstacle): RecoveryDecision {
  return { row, findings: { awaited: undefined, obstacle }, ...(!obstacle && { result }) };
}

function wait(row: Row, awaited?: readonly string[]): RecoveryDecision {
  return { row, findings: { awaited, obstacle: undefined } };
}

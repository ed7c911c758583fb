/**
 * Counts the answers of an election. The pre-vote and the vote use the same rules.
 *
 *     elected     a quorum of the candidate's view, and of the one before if that may still be in force
 *     resumed     the same quorum, from the disks of a ring whose last members have left
 *     recovered   no quorum can exist any more: its voters have exited or restarted without a disk, or an operator has removed them
 *     founded     no living member has a ledger, and none that is missing is known to have had one
 *
 * Only the first two keep all that was agreed. All but the first need an answer from every living
 * member of the cluster, and from every instance that discovery lists (`roll-call.ts`).
 * @module
 */
import { OUTAGE_MS } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import { isOnlyRestored } from "../recovery/kept-ledgers.ts";
import { laterLedgerHolder } from "../recovery/later-ledger.ts";
import { isAhead, viewsOf } from "./ledger.ts";
import type { Ledger, ViewMember } from "./ledger.ts";
import { isLeased, isQuorum, minMembers } from "./quorums.ts";
import { ledgerPositionOf } from "../ring-state.ts";
import type { Election, RingStep } from "../ring-state.ts";
import {
  exitOf,
  isOutOfRollCall,
  isUnlisted,
  mayBootstrap,
  mayRecoverByList,
} from "../recovery/roll-call.ts";
import type { RingStatus } from "../wire.ts";
import { namedWitnesses, witnessProcesses } from "../recovery/witnesses.ts";

export type ElectionResult =
  | { readonly type: "elected" }
  | { readonly type: "resumed" }
  | { readonly type: "founded" | "recovered"; readonly loss: MemoryLoss | undefined };

/** Voters that are gone with their state, and may have been the only ones with some commit. */
interface MemoryLoss {
  readonly cause: "restarted" | "dismissed" | "unlisted";
  readonly names: readonly string[];
}

/**
 * Members that failed longer than this before a ring was opened do not count at its founding. A
 * longer time guards against longer partitions, but blocks a founding after a scale-down.
 */
const FAILED_COUNT_MS = OUTAGE_MS;

/** The members whose answers support the candidate. */
export function supportersOf(step: RingStep, election: Election): Map<string, RingStatus> {
  return new Map([...election.answers].filter(([, status]) => supports(step, election, status)));
}

export function tally(step: RingStep, election: Election): ElectionResult | undefined {
  const { ring } = step;
  const { ledger, rule } = ring;
  const isAnswered = election.pending.size === 0;
  if (!isAnswered && (ledger === undefined || !isLeased(rule))) return undefined;
  const supporters = supportersOf(step, election);
  if (!supporters.has(step.self)) return undefined;
  const seats = new Set(Array.from(supporters.values(), ({ seat }) => seat));
  const decides = (view: readonly ViewMember[]): boolean => {
    return isQuorum(
      rule,
      votersOf(view, ({ seat }) => seats.has(seat)),
    );
  };
  const hasQuorum = ledger !== undefined && isLeased(rule) && viewsOf(ledger).every(decides);
  // After the end of a ring, other members may have bootstrapped a new one.
  const hasEnded = ledger?.members.length === 0 && isOnlyRestored(ring) && ring.told.isEligible;
  if (hasQuorum && laterLedgerHolder(ring) !== undefined) return undefined;
  if (hasQuorum && !hasEnded)
    return mayContinue(step, election, ledger, supporters) ? { type: "elected" } : undefined;
  if (!isAnswered || hasObjection(step, election, supporters)) return undefined;
  if (ledger !== undefined && !isLeased(rule)) return { type: "elected" };
  if (!election.isWide) return undefined;
  if (hasQuorum) return resumption(step, election);
  if (ledger !== undefined) return recovery(step, election, ledger);
  const founders = [...supporters.values()].filter(({ wish }) => wish.isEligible);
  return founding(step, election, founders.length);
}

/**
 * If all supporters have restarted from their disks, a new instance may have bootstrapped the ring
 * while none of them ran. So every listed instance must answer, and such a ring must have yielded.
 */
function mayContinue(
  step: RingStep,
  election: Election,
  ledger: Ledger,
  supporters: ReadonlyMap<string, RingStatus>,
): boolean {
  if (!step.cluster.instances.isExpected || election.isUnrivaled) return true;
  const runs = new Set(viewsOf(ledger).flatMap((view) => view.map(({ run }) => run)));
  if ([...supporters.values()].some(({ run }) => runs.has(run))) return true;
  // A younger ring yields when it is asked for its vote.
  const willYield = ({ position }: RingStatus): boolean =>
    election.term === 0 && isAhead(ledger.position, position);
  return rivalsOf(step, election).every(willYield) && mayBootstrap(step, election);
}

/** The answers that show a ledger of a ring that was bootstrapped separately. */
export function rivalsOf({ ring }: RingStep, { answers }: Election): RingStatus[] {
  const { lineage } = ledgerPositionOf(ring);
  return [...answers.values()].filter(
    ({ position }) => position.lineage !== 0 && position.lineage !== lineage,
  );
}

function supports(
  { ring, cluster, self }: RingStep,
  { term, answers }: Election,
  status: RingStatus,
): boolean {
  if (status.rule !== String(ring.rule)) return false;
  // Attempts are counted anew after a restart, so an answer that a slow disk has held back can name the same one.
  if (term !== 0) return status.isVote && status.term === term;
  const { coordinator, position } = status;
  const hasResigned = (answers.get(coordinator)?.coordinator ?? coordinator) !== coordinator;
  const isFree = coordinator === "" || coordinator === self || hasResigned;
  // Without leases there are no beats, so only the failure detector shows that a leader is gone.
  const isAbandoned = isLeased(ring.rule)
    ? cluster.isExitedMember(coordinator)
    : cluster.isGone(coordinator);
  return (isFree || isAbandoned) && !isAhead(position, ledgerPositionOf(ring));
}

/** Whether the ring may go on under another policy: at a member that has answered, or at one that is missing. */
export function mayRunOtherwise(step: RingStep, election: Election): boolean {
  const { answers, pending } = election;
  const { ring, cluster } = step;
  const own = String(ring.rule);
  const missing = namedWitnesses(election).filter((name) => isAwaited(step, election, name));
  ring.awaited = missing.length > 0 ? missing : undefined;
  const hint = cluster.hintOf(ring.name);
  const isHinted = hint !== undefined && hint.rule !== own && pending.has(hint.coordinator);
  // As in `hasObjection`. Otherwise both policies could bootstrap the ring at the same moment.
  const isOther = ({ rule, position }: RingStatus): boolean =>
    rule !== "" && rule !== own && (position.lineage !== 0 || rule < own);
  return isHinted || missing.length > 0 || [...answers.values()].some(isOther);
}

/** Of two policies for one ring, the one that has a view goes on, or else the first by name. */
function hasObjection(
  { ring }: RingStep,
  { answers }: Election,
  supporters: ReadonlyMap<string, RingStatus>,
): boolean {
  const own = String(ring.rule);
  return [...answers].some(([name, { rule, position }]) => {
    if (rule === "" || rule === own) return rule === own && !supporters.has(name);
    return ring.ledger === undefined && (position.lineage !== 0 || rule < own);
  });
}

/** A recovery may have given up this quorum's disks. Then a member may know who has continued the ring. */
function resumption(step: RingStep, election: Election): ElectionResult | undefined {
  const { ring } = step;
  const missing = namedWitnesses(election).filter((name) => isAwaited(step, election, name));
  ring.awaited = missing.length > 0 ? missing : undefined;
  for (const name of missing) ring.memory.awaited.add(name);
  if (missing.length > 0 || !mayBootstrap(step, election)) return undefined;
  const loss = dismissedDisks(step);
  return loss === undefined ? { type: "resumed" } : { type: "recovered", loss };
}

function recovery(step: RingStep, election: Election, ledger: Ledger): ElectionResult | undefined {
  const { ring, cluster } = step;
  const { answers } = election;
  // This ledger may be stale, and its voters may have left gracefully. Then their answers name
  // their successors.
  const known = new Set(viewsOf(ledger).flatMap((view) => view.map(({ name }) => name)));
  const named = [...answers.values()].flatMap((status) =>
    status.rule === "" ? status.witnesses : [],
  );
  const successors = named.filter((name) => !known.has(name) && isAwaited(step, election, name));
  ring.awaited = successors.length > 0 ? [...new Set(successors)] : undefined;
  ring.obstacle = undefined;
  const absence = successors.length > 0 ? undefined : explainAbsence(step, election, ledger);
  if (absence === undefined) return undefined;
  const { loss, isByOperator, since } = absence;
  const isRuled = cluster.instances.isExpected && !isByOperator;
  if (isRuled && !mayRecoverByList(step, election, since)) return undefined;
  return { type: "recovered", loss };
}

/** Whether the answers of a few members show that a recovery may succeed, which needs those of all. */
export function mayRecover(step: RingStep, election: Election): boolean {
  const { ledger, rule } = step.ring;
  if (ledger === undefined || rule === "arbiter" || !isLeased(rule)) return false;
  if (hasObjection(step, election, supportersOf(step, election))) return false;
  return explainAbsence(step, election, ledger) !== undefined;
}

/** What became of the voters that a quorum lacks. */
interface Absence {
  readonly loss: MemoryLoss | undefined;
  /** Whether `forceLeave` alone has restored the quorum. */
  readonly isByOperator: boolean;
  /** From then on, they have certainly or presumably committed nothing. */
  readonly since: Instant;
}

/** `undefined` while the absent voters could still be a quorum somewhere, or return with their votes. */
function explainAbsence(step: RingStep, election: Election, ledger: Ledger): Absence | undefined {
  const { ring, cluster } = step;
  const { rule } = ring;
  const { answers } = election;
  const seats = new Set(Array.from(supportersOf(step, election).values(), ({ seat }) => seat));
  const formerSeats = new Set(Array.from(answers.values(), ({ formerSeat }) => formerSeat));
  const isPresent = ({ seat }: ViewMember): boolean => seats.has(seat);
  const isDismissed = (one: ViewMember): boolean =>
    !isPresent(one) && cluster.isDismissed(one.name);
  const isRestarted = (one: ViewMember): boolean => {
    const isBack = answers.get(one.name)?.isStarting === false || formerSeats.has(one.seat);
    return isBack && !isPresent(one);
  };
  const mayBringUpdates = (one: ViewMember): boolean => {
    const hasDisk = ring.disk.keepsLedger && one.isVoter && one.process?.hasDisk === true;
    return hasDisk && !isPresent(one) && !isRestarted(one);
  };
  const decides = (view: readonly ViewMember[], passes: (one: ViewMember) => boolean): boolean =>
    isQuorum(rule, votersOf(view, passes));
  const views = viewsOf(ledger);
  const remaining = views.map((view) => view.filter((one) => !isDismissed(one)));
  const isByOperator = remaining.every((view) => decides(view, isPresent));
  const areBack = remaining.every((view) => {
    if (decides(view, isPresent)) return true;
    // While the others could still be a quorum somewhere, a restarted voter has no vote.
    if (decides(view, (one) => !isRestarted(one))) return false;
    if (view.some(mayBringUpdates)) return false;
    return decides(view, (one) => isPresent(one) || isRestarted(one));
  });
  const missing = areBack
    ? []
    : remaining.flat().filter((one) => !isPresent(one) && !isRestarted(one));
  const unproven = missing.filter((one) => exitOf(step, one) === undefined);
  if (!areBack) {
    // A member of 0.3 has no process, and could still elect a leader by its own rules.
    const isCovered = cluster.instances.isExpected && rule !== "none";
    if (!isCovered || remaining.flat().some(({ process }) => process === undefined))
      return undefined;
    const isGivenUp = ({ name, isVoter, process }: ViewMember): boolean =>
      !(isVoter && process?.hasDisk === true) && isUnlisted(step, election, name);
    if (!unproven.every(isGivenUp)) return undefined;
  }
  const since = Math.max(ring.leaderlessSince, ...missing.map((one) => exitOf(step, one) ?? 0));
  const isLost = (one: ViewMember): boolean =>
    isRestarted(one) || isDismissed(one) || missing.includes(one);
  const intact = intactSeats(election, ledger);
  const mayBeAhead = (one: ViewMember): boolean => !isPresent(one) && !intact.has(one.seat);
  const lostView = views.find((view) => view.length > 0 && decides(view, mayBeAhead));
  const lost = lostView?.filter((one) => one.isVoter && mayBeAhead(one) && isLost(one)) ?? [];
  const cause =
    unproven.length > 0 ? "unlisted" : lost.some(isDismissed) ? "dismissed" : "restarted";
  const names = lost.map(({ name }) => name);
  return {
    loss: names.length > 0 ? { cause, names } : undefined,
    isByOperator,
    since: since as Instant,
  };
}

/** Seats that cannot vote, but have lost no commit: their ring is not open, or they have seen it end. */
function intactSeats({ answers }: Election, { members }: Ledger): Set<number> {
  const seatOf = ({ rule, seat, formerSeat }: RingStatus): number | never[] =>
    rule === "" ? seat : members.length === 0 ? formerSeat : [];
  return new Set([...answers.values()].flatMap(seatOf));
}

/** Whether the ring may continue at a voter that an announcement has named. */
function isAwaited(step: RingStep, election: Election, name: string): boolean {
  const { ring, cluster } = step;
  if (election.answers.has(name) || cluster.hasEnded(name)) return false;
  const isCovered = cluster.instances.isExpected && ring.rule !== "none";
  const processes = witnessProcesses(step, election, name);
  if (!isCovered || processes.length === 0) return true;
  const mayRun = processes.some((process) => cluster.exitedAt(process) === undefined);
  return mayRun && !isUnlisted(step, election, name);
}

function founding(
  step: RingStep,
  election: Election,
  founders: number,
): ElectionResult | undefined {
  const { ring, cluster } = step;
  const { rule } = ring;
  const { answers } = election;
  if (!isLeased(rule)) return founders > 0 ? { type: "founded", loss: undefined } : undefined;
  const witnesses = namedWitnesses(election);
  const missing = witnesses.filter((name) => isAwaited(step, election, name));
  const awaited = missing.length > 0 ? missing : otherSide(step, election);
  ring.awaited = awaited.length > 0 ? awaited : undefined;
  ring.obstacle = undefined;
  if (awaited.length > 0 || founders < Math.max(1, minMembers(rule))) return undefined;
  const names = witnesses.filter((name) => !answers.has(name) && !cluster.hasEnded(name));
  if (names.length === 0)
    return mayBootstrap(step, election)
      ? { type: "founded", loss: dismissedDisks(step) }
      : undefined;
  // The ring has died with all its voters, which may have admitted others before.
  const processes = names.flatMap((name) => witnessProcesses(step, election, name));
  const exits = processes.map((process) => cluster.exitedAt(process));
  const since = Math.max(...exits.map((at) => at ?? ring.leaderlessSince)) as Instant;
  if (!mayRecoverByList(step, election, since)) return undefined;
  return {
    type: "founded",
    loss: { cause: exits.includes(undefined) ? "unlisted" : "restarted", names },
  };
}

/** The members whose disks this node has waited for, until an operator removed them. */
function dismissedDisks({ ring, cluster }: RingStep): MemoryLoss | undefined {
  const names = [...ring.memory.awaited].filter((name) => cluster.isDismissed(name));
  return ring.disk.keepsLedger && names.length > 0 ? { cause: "dismissed", names } : undefined;
}

/** Missing members that could bootstrap the ring on the other side of a partition. */
function otherSide(step: RingStep, election: Election): string[] {
  const { ring, cluster, self } = step;
  if (typeof ring.rule === "number") return [];
  const isMissing = (name: string): boolean =>
    !election.answers.has(name) && !cluster.hasEnded(name);
  const failed = cluster
    .failedSince(ring.leaderlessSince - FAILED_COUNT_MS)
    .filter((name) => !isUnlisted(step, election, name));
  // A session ends before its peer's death is announced. Only a member that cannot answer counts without an answer.
  const cannotAnswer = (name: string): boolean =>
    !cluster.isGone(name) && !cluster.participates(name);
  const isPresent = (name: string): boolean =>
    name === self || !isMissing(name) || cannotAnswer(name);
  const living = [...cluster.living.keys()].filter((name) => !cluster.isExitedMember(name));
  const others = [...living, ...failed].filter((name) => !isOutOfRollCall(step, election, name));
  const all = [self, ...others];
  if (all.every(isPresent)) return [];
  const known = [...new Set(all)].toSorted();
  const present = known.map(isPresent);
  return isQuorum(ring.rule, present) ? [] : known.filter((_, i) => present[i] !== true);
}

/** For each voter of a view, whether it passes a test. */
export function votersOf(
  view: readonly ViewMember[],
  passes: (voter: ViewMember) => boolean,
): boolean[] {
  return view.filter(({ isVoter }) => isVoter).map(passes);
}

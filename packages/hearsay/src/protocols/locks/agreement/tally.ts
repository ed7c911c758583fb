/**
 * Counts the answers of an election. The pre-vote and the vote use the same rules.
 *
 *     elected     a quorum of the candidate's view, and of the one before if that may still be in force
 *     recovered   no quorum can exist any more: its voters have restarted without a disk, or an operator has removed them
 *     founded     no living member has a ledger, and none that is missing is known to have had one
 *
 * Only the first keeps all that was agreed. The other two need an answer from every living member
 * of the cluster.
 * @module
 */
import { OUTAGE_MS } from "../../../core/kernel/index.ts";
import { isAhead, viewsOf } from "./ledger.ts";
import type { Ledger, ViewMember } from "./ledger.ts";
import { isLeased, isQuorum, minMembers } from "./quorums.ts";
import { ledgerPositionOf } from "./ring-state.ts";
import type { Election, RingStep } from "./ring-state.ts";
import type { RingStatus } from "./wire.ts";

export type ElectionResult =
  | { readonly type: "elected" | "founded" }
  | {
      readonly type: "recovered";
      /** Voters that lost their state, if they may have been the only ones with some commit. */
      readonly lost: readonly string[];
      readonly isByOperator: boolean;
    };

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
  if (ledger !== undefined && isLeased(rule)) {
    const decides = (view: readonly ViewMember[]): boolean => {
      return isQuorum(
        rule,
        votersOf(view, ({ seat }) => seats.has(seat)),
      );
    };
    if (viewsOf(ledger).every(decides)) return { type: "elected" };
  }
  if (!isAnswered || hasObjection(step, election, supporters)) return undefined;
  if (ledger !== undefined && !isLeased(rule)) return { type: "elected" };
  if (!election.isWide) return undefined;
  if (ledger !== undefined) return recovery(step, election, ledger);
  const founders = [...supporters.values()].filter(({ wish }) => wish.isEligible);
  const awaited = isLeased(rule) ? awaitedAtFounding(step, election) : [];
  ring.awaited = awaited.length > 0 ? awaited : undefined;
  const mayFound = awaited.length === 0 && founders.length >= Math.max(1, minMembers(rule));
  return mayFound ? { type: "founded" } : undefined;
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
  // Without leases there are no beats, so only the failure detector shows that a coordinator is
  // gone.
  const isAbandoned = !isLeased(ring.rule) && cluster.isGone(coordinator);
  return (isFree || isAbandoned) && !isAhead(position, ledgerPositionOf(ring));
}

/** Whether the ring may go on under another policy: at a member that has answered, or at one that is missing. */
export function mayRunOtherwise(step: RingStep, { answers, pending }: Election): boolean {
  const { ring, cluster } = step;
  const own = String(ring.rule);
  const witnesses = new Set([...answers.values()].flatMap((status) => status.witnesses));
  const missing = [...witnesses].filter((name) => !answers.has(name) && !cluster.hasEnded(name));
  ring.awaited = missing.length > 0 ? missing : undefined;
  const hint = cluster.hintOf(ring.name);
  const isHinted = hint !== undefined && hint.rule !== own && pending.has(hint.coordinator);
  const isOther = ({ rule, position }: RingStatus): boolean =>
    rule !== "" && rule !== own && position.lineage !== 0;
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

function recovery(step: RingStep, election: Election, ledger: Ledger): ElectionResult | undefined {
  const { ring, cluster } = step;
  const { answers } = election;
  // This ledger may be stale, and its voters may have left gracefully. Then their answers name
  // their successors.
  const known = new Set(viewsOf(ledger).flatMap((view) => view.map(({ name }) => name)));
  const named = [...answers.values()].flatMap((status) =>
    status.rule === "" ? status.witnesses : [],
  );
  const successors = named.filter(
    (name) => !known.has(name) && !answers.has(name) && !cluster.hasEnded(name),
  );
  ring.awaited = successors.length > 0 ? [...new Set(successors)] : undefined;
  if (successors.length > 0) return undefined;
  return withoutLostVoters(step, election, ledger);
}

/** Whether the answers of a few members show that a recovery may succeed, which needs those of all. */
export function mayRecover(step: RingStep, election: Election): boolean {
  const { ledger, rule } = step.ring;
  if (ledger === undefined || rule === "arbiter" || !isLeased(rule)) return false;
  if (hasObjection(step, election, supportersOf(step, election))) return false;
  return withoutLostVoters(step, election, ledger) !== undefined;
}

function withoutLostVoters(
  step: RingStep,
  election: Election,
  ledger: Ledger,
): ElectionResult | undefined {
  const { cluster } = step;
  const { rule } = step.ring;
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
  const isLost = (one: ViewMember): boolean => isRestarted(one) || isDismissed(one);
  const mayGoOn = (whole: readonly ViewMember[]): boolean => {
    const view = whole.filter((one) => !isDismissed(one));
    if (isQuorum(rule, votersOf(view, isPresent))) return true;
    // While the others could still be a quorum somewhere, a restarted voter has no vote.
    if (
      isQuorum(
        rule,
        votersOf(view, (one) => !isRestarted(one)),
      )
    )
      return false;
    return isQuorum(
      rule,
      votersOf(view, (one) => isPresent(one) || isRestarted(one)),
    );
  };
  const views = viewsOf(ledger);
  if (!views.every(mayGoOn)) return undefined;
  const lostView = views.find((view) =>
    isQuorum(
      rule,
      votersOf(view, (one) => !isPresent(one)),
    ),
  );
  const lost = lostView?.filter((one) => one.isVoter && isLost(one)) ?? [];
  return {
    type: "recovered",
    lost: lost.map(({ name }) => name),
    isByOperator: lost.some(isDismissed),
  };
}

/**
 * Missing members that block a founding: they had the ring, or could found it on the other side of
 * a partition.
 */
function awaitedAtFounding({ ring, cluster, self }: RingStep, { answers }: Election): string[] {
  const isMissing = (name: string): boolean => !answers.has(name) && !cluster.hasEnded(name);
  const witnesses = new Set([...answers.values()].flatMap((status) => status.witnesses));
  const missing = [...witnesses].filter(isMissing);
  if (missing.length > 0 || typeof ring.rule === "number") return missing;
  const failed = cluster.failedSince(ring.leaderlessSince - FAILED_COUNT_MS);
  // A session ends before its peer's death is announced. Only a member that cannot answer counts without an answer.
  const cannotAnswer = (name: string): boolean =>
    !cluster.isGone(name) && !cluster.participates(name);
  const isPresent = (name: string): boolean =>
    name === self || !isMissing(name) || cannotAnswer(name);
  const all = [self, ...cluster.living.keys(), ...failed];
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

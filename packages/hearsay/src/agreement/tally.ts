/**
 * What the answers to a canvass allow. A poll and the vote after it are judged alike.
 *
 *     elected     a quorum of the candidate's view, and of the one before if that may still be in force
 *     recovered   no quorum can exist any more: its voters have restarted without a disk, or an operator has removed them
 *     founded     no living member has a ledger, and none that is missing is known to have had one
 *
 * Only the first keeps all that was agreed. The other two need an answer from every living member of the cluster.
 * @module
 */
import { isAhead, viewsOf } from "./ledger.ts";
import type { Ledger, ViewMember } from "./ledger.ts";
import { isLeased, isQuorum, leastMembers } from "./quorums.ts";
import { ledgerPositionOf } from "./ring-state.ts";
import type { Election, RingStep } from "./ring-state.ts";
import type { RingStatus } from "./wire.ts";

export type Mandate =
  | { readonly type: "elected" | "founded" }
  | {
      readonly type: "recovered";
      /** Voters whose memory is lost, if they may have been the only ones that had something. */
      readonly lost: readonly string[];
      readonly isByOperator: boolean;
    };

/** Members that had failed for so long when a ring was opened do not count at its founding. */
const FAILED_COUNT_MS = 60_000;

/** The members whose answers support the candidate. */
export function backersOf(step: RingStep, election: Election): Map<string, RingStatus> {
  return new Map([...election.answers].filter(([, status]) => backs(step, election, status)));
}

export function tally(step: RingStep, election: Election): Mandate | undefined {
  const { ring } = step;
  const { ledger, rule } = ring;
  const isAnswered = election.pending.size === 0;
  if (!isAnswered && (ledger === undefined || !isLeased(rule))) return undefined;
  const backers = backersOf(step, election);
  if (!backers.has(step.self)) return undefined;
  const seats = new Set(Array.from(backers.values(), ({ seat }) => seat));
  if (ledger !== undefined && isLeased(rule)) {
    const decides = (view: readonly ViewMember[]): boolean => {
      return isQuorum(
        rule,
        votersOf(view, ({ seat }) => seats.has(seat)),
      );
    };
    if (viewsOf(ledger).every(decides)) return { type: "elected" };
  }
  if (!isAnswered || hasObjection(step, election, backers)) return undefined;
  if (ledger !== undefined && !isLeased(rule)) return { type: "elected" };
  if (!election.isWide) return undefined;
  if (ledger !== undefined) return recovery(step, election, ledger, seats);
  const founders = [...backers.values()].filter(({ wish }) => wish.isEligible);
  const awaited = isLeased(rule) ? awaitedAtFounding(step, election) : [];
  ring.awaited = awaited.length > 0 ? awaited : undefined;
  const mayFound = awaited.length === 0 && founders.length >= Math.max(1, leastMembers(rule));
  return mayFound ? { type: "founded" } : undefined;
}

function backs(
  { ring, roster, self }: RingStep,
  { term, answers }: Election,
  status: RingStatus,
): boolean {
  if (status.rule !== String(ring.rule)) return false;
  // Attempts are counted anew after a restart, so an answer that a slow disk has held back can name the same one.
  if (term !== 0) return status.isVote && status.term === term;
  const { coordinator, position } = status;
  const hasResigned = (answers.get(coordinator)?.coordinator ?? coordinator) !== coordinator;
  const isFree = coordinator === "" || coordinator === self || hasResigned;
  // Without leases, no member notices by itself that a coordinator is silent.
  const isAbandoned = !isLeased(ring.rule) && roster.isGone(coordinator);
  return (isFree || isAbandoned) && !isAhead(position, ledgerPositionOf(ring));
}

/** Whether the ring may go on under another policy: at a member that has answered, or at one that is missing. */
export function mayRunOtherwise(step: RingStep, { answers, pending }: Election): boolean {
  const { ring, roster } = step;
  const own = String(ring.rule);
  const witnesses = new Set([...answers.values()].flatMap((status) => status.witnesses));
  const missing = [...witnesses].filter((name) => !answers.has(name) && !roster.hasEnded(name));
  ring.awaited = missing.length > 0 ? missing : undefined;
  const hint = roster.hintOf(ring.name);
  const isHinted = hint !== undefined && hint.rule !== own && pending.has(hint.coordinator);
  const isOther = ({ rule, position }: RingStatus): boolean =>
    rule !== "" && rule !== own && position.lineage !== 0;
  return isHinted || missing.length > 0 || [...answers.values()].some(isOther);
}

/** Of two policies for one ring, the one that has a view goes on, or else the first by name. */
function hasObjection(
  { ring }: RingStep,
  { answers }: Election,
  backers: ReadonlyMap<string, RingStatus>,
): boolean {
  const own = String(ring.rule);
  return [...answers].some(([name, { rule, position }]) => {
    if (rule === "" || rule === own) return rule === own && !backers.has(name);
    return ring.ledger === undefined && (position.lineage !== 0 || rule < own);
  });
}

function recovery(
  { ring, roster }: RingStep,
  { answers }: Election,
  ledger: Ledger,
  seats: ReadonlySet<number>,
): Mandate | undefined {
  const { rule } = ring;
  // This ledger may be old, and its voters may have left in good order. Then they know who has come after them.
  const known = new Set(viewsOf(ledger).flatMap((view) => view.map(({ name }) => name)));
  const named = [...answers.values()].flatMap((status) =>
    status.rule === "" ? status.witnesses : [],
  );
  const heirs = named.filter(
    (name) => !known.has(name) && !answers.has(name) && !roster.hasEnded(name),
  );
  ring.awaited = heirs.length > 0 ? [...new Set(heirs)] : undefined;
  if (heirs.length > 0) return undefined;
  const formerSeats = new Set(Array.from(answers.values(), ({ formerSeat }) => formerSeat));
  const isPresent = ({ seat }: ViewMember): boolean => seats.has(seat);
  const isDismissed = (one: ViewMember): boolean => !isPresent(one) && roster.isDismissed(one.name);
  const isReborn = (one: ViewMember): boolean => {
    const isBack = answers.get(one.name)?.isStarting === false || formerSeats.has(one.seat);
    return isBack && !isPresent(one);
  };
  const isLost = (one: ViewMember): boolean => isReborn(one) || isDismissed(one);
  const mayGoOn = (whole: readonly ViewMember[]): boolean => {
    const view = whole.filter((one) => !isDismissed(one));
    if (isQuorum(rule, votersOf(view, isPresent))) return true;
    // While the others could still be a quorum somewhere, a restarted voter has no vote.
    if (
      isQuorum(
        rule,
        votersOf(view, (one) => !isReborn(one)),
      )
    )
      return false;
    return isQuorum(
      rule,
      votersOf(view, (one) => isPresent(one) || isReborn(one)),
    );
  };
  const views = viewsOf(ledger);
  if (!views.every(mayGoOn)) return undefined;
  const forgetful = views.find((view) =>
    isQuorum(
      rule,
      votersOf(view, (one) => !isPresent(one)),
    ),
  );
  const lost = forgetful?.filter((one) => one.isVoter && isLost(one)) ?? [];
  return {
    type: "recovered",
    lost: lost.map(({ name }) => name),
    isByOperator: lost.some(isDismissed),
  };
}

/** Members without which the ring may not be founded: they had it, or with them the other side of a cut could found it too. */
function awaitedAtFounding({ ring, roster, self }: RingStep, { answers }: Election): string[] {
  const isMissing = (name: string): boolean => !answers.has(name) && !roster.hasEnded(name);
  const witnesses = new Set([...answers.values()].flatMap((status) => status.witnesses));
  const missing = [...witnesses].filter(isMissing);
  if (missing.length > 0 || typeof ring.rule === "number") return missing;
  const failed = roster.failedSince(ring.orphanedAt - FAILED_COUNT_MS);
  const known = [...new Set([self, ...roster.living, ...failed])].toSorted();
  // A session ends before its peer's death is announced. Only a member that cannot answer counts without an answer.
  const isMute = (name: string): boolean => {
    return !roster.isGone(name) && (!roster.listens(name) || roster.of9fb040c.has(name));
  };
  const present = known.map((name) => name === self || !isMissing(name) || isMute(name));
  return isQuorum(ring.rule, present) ? [] : known.filter((_, i) => present[i] !== true);
}

/** For each voter of a view, whether it passes a test. */
export function votersOf(
  view: readonly ViewMember[],
  passes: (voter: ViewMember) => boolean,
): boolean[] {
  return view.filter(({ isVoter }) => isVoter).map(passes);
}

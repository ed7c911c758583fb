/**
 * Counts the answers of an election. The pre-vote and the vote use the same rules.
 *
 * Invariant: a count succeeds only with the candidate's own vote, and with either a quorum of each
 * view that may be in force, or all required answers without an objection. Quorums count voter ids,
 * not names, so a voter that has lost its state does not count.
 * @module
 */
import { statePositionOf } from "../ring-state.ts";
import type { CandidateFacts, Election } from "../ring-state.ts";
import type { RingStatus } from "../wire.ts";
import { isAhead, viewsOf } from "../replicated-state.ts";
import type { ViewMember } from "../replicated-state.ts";
import { isLeased, isQuorum } from "../quorums.ts";
import { isPassedOver } from "./unresponsive-members.ts";

export interface VoteCount {
  readonly supporters: ReadonlyMap<string, RingStatus>;
  /**
   * Whether the supporters are a quorum of each view that may be in force. Always false under the
   * policy `all`.
   */
  readonly hasQuorum: boolean;
  /** Whether all required answers have arrived, and no member objects. */
  readonly isUnanimous: boolean;
}

/** Returns `undefined` unless the candidate has its own vote, and either a quorum or unanimity. */
export function countVotes(step: CandidateFacts, election: Election): VoteCount | undefined {
  const { replicated, rule } = step.ring;
  const isAnswered = hasAllAnswers(step, election);
  if (!isAnswered && (replicated === undefined || !isLeased(rule))) return undefined;
  const supporters = supportersOf(step, election);
  if (!supporters.has(step.self)) return undefined;
  const voterIds = new Set(Array.from(supporters.values(), ({ voterId }) => voterId));
  const decides = (view: readonly ViewMember[]): boolean => {
    return isQuorum(
      rule,
      votersOf(view, ({ voterId }) => voterIds.has(voterId)),
    );
  };
  const hasQuorum =
    replicated !== undefined && isLeased(rule) && viewsOf(replicated).every(decides);
  const isUnanimous = isAnswered && !hasObjection(step, election, supporters);
  return hasQuorum || isUnanimous ? { supporters, hasQuorum, isUnanimous } : undefined;
}

function hasAllAnswers(step: CandidateFacts, { pending }: Election): boolean {
  for (const name of pending) if (!isPassedOver(step, name)) return false;
  return true;
}

export function supportersOf(step: CandidateFacts, election: Election): Map<string, RingStatus> {
  return new Map([...election.answers].filter(([, status]) => supports(step, election, status)));
}

function supports(step: CandidateFacts, { term, answers }: Election, status: RingStatus): boolean {
  const { ring, cluster, self } = step;
  if (status.rule !== String(ring.rule)) return false;
  // Check the term, because attempt numbers start again after a restart: an answer that a slow disk
  // has delayed can carry the number of the current attempt.
  if (term !== 0) return status.isVote && status.term === term;
  const { leaderName, position } = status;
  const hasResigned = (answers.get(leaderName)?.leaderName ?? leaderName) !== leaderName;
  const isFree = leaderName === "" || leaderName === self || hasResigned;
  // Without leases there are no heartbeats, so only the failure detector shows that a leader is
  // gone.
  const isAbandoned = isLeased(ring.rule)
    ? cluster.recordOf(leaderName).isExited === true
    : cluster.is(leaderName, "gone") || isPassedOver(step, leaderName);
  return (isFree || isAbandoned) && !isAhead(position, statePositionOf(ring));
}

/**
 * Whether an answer blocks the election. If members use two policies for one ring, the policy that
 * has a view wins, or else the policy whose name sorts first.
 */
export function hasObjection(
  { ring }: CandidateFacts,
  { answers }: Election,
  supporters: ReadonlyMap<string, RingStatus>,
): boolean {
  const own = String(ring.rule);
  return [...answers].some(([name, { rule, position }]) => {
    if (rule === "" || rule === own) return rule === own && !supporters.has(name);
    return ring.replicated === undefined && (position.historyId !== 0 || rule < own);
  });
}

/** Returns the result of `passes` for each voter of a view. */
export function votersOf(
  view: readonly ViewMember[],
  passes: (voter: ViewMember) => boolean,
): boolean[] {
  return view.filter(({ isVoter }) => isVoter).map(passes);
}

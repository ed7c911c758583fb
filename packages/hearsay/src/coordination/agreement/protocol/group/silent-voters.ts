/**
 * Under the policy `majority`, silence never reduces the number of voters below three, as in
 * Elasticsearch. The older of two voters is a quorum by itself, so its crash could lose commits or
 * halt the ring.
 *
 *     a silent voter ── its lease expires ──▶ is removed, if three other voters remain
 *                                         └─▶ otherwise becomes a placeholder, until it returns,
 *                                             departs or is replaced
 *
 * The rule only restricts the views that a leader proposes. It does not change how quorums are
 * counted.
 * @see docs/protocols/agreement.md#silent-voters
 * @module
 */
import { isAnswering } from "../consensus/follower-quorums.ts";
import { absenteeOf, endingOf } from "../recovery/endings.ts";
import type { RingStep } from "../ring-state.ts";
import type { Follower, LeaderState } from "../leader-state.ts";
import { placeholderOf } from "../replicated-state.ts";
import type { ViewMember } from "../replicated-state.ts";
import { ENOUGH_VOTERS, isQuorum } from "../quorums.ts";

/**
 * Returns the next view with the votes that silent members keep.
 * @param proposed the next view, in which no silent member votes
 */
export function keepSilentVoters(
  step: RingStep,
  lead: LeaderState,
  current: readonly ViewMember[],
  proposed: readonly ViewMember[],
): readonly ViewMember[] {
  const voters = current.filter(({ isVoter }) => isVoter);
  if (step.ring.rule !== "majority" || voters.length < ENOUGH_VOTERS) return proposed;
  const active = new Set(proposed.filter(({ isVoter }) => isVoter).map(({ voterId }) => voterId));
  const silent = voters.filter((one) => !active.has(one.voterId) && !hasDeparted(step, lead, one));
  // If departures leave only two voters, the rules for two instances apply.
  if (silent.length === 0 || active.size + silent.length < ENOUGH_VOTERS) return proposed;

  const runs = new Set(proposed.map(({ run }) => run));
  const isBrieflySilent = ({ name, run }: ViewMember): boolean =>
    runs.has(run) && !step.cluster.is(name, "gone");
  const isBack = (voter: ViewMember): boolean => {
    const follower = followerOfVoter(lead, voter);
    return follower !== undefined && isAnswering(follower);
  };
  const brief = silent.filter(isBrieflySilent);
  // The voters that are most likely to vote again come first.
  const ranked = [...new Set([...silent.filter(isBack), ...brief, ...silent])];
  const fewest = Math.max(0, ENOUGH_VOTERS - active.size);
  // Each new voter takes the place of a silent voter.
  const max = Math.min(brief.length, voters.length - active.size);
  for (let count = max; count > fewest; count--) {
    const view = withVotes(proposed, ranked.slice(0, count));
    const present = view.filter(({ isVoter }) => isVoter).map(({ voterId }) => active.has(voterId));
    // After a departure, there may be too few active voters to form a quorum with this many silent
    // voters in the view.
    if (isQuorum("majority", present)) return view;
  }
  // If only one of these three voters is active, the ring halts until another voter returns.
  return withVotes(proposed, ranked.slice(0, fewest));
}

/**
 * Restores the votes of `voters` in a view. Reuses the objects of unchanged members, because only
 * changed members are published.
 */
function withVotes(view: readonly ViewMember[], voters: readonly ViewMember[]): ViewMember[] {
  const byRun = new Map(voters.map((voter) => [voter.run, voter]));
  const members = view.map((member) => byRun.get(member.run) ?? member);
  for (const { run } of view) byRun.delete(run);
  return [...members, ...Array.from(byRun.values(), placeholderOf)];
}

/**
 * Whether there is stronger evidence than silence that a voter is gone: it has left or exited, or
 * has a fate that the policy accepts.
 */
function hasDeparted(step: RingStep, lead: LeaderState, voter: ViewMember): boolean {
  const { cluster } = step;
  const { name } = voter;
  const settings = followerOfVoter(lead, voter)?.settings;
  if (settings !== undefined) return !settings.isEligible || cluster.hasExited(settings);
  const answersAsAnotherVoter = lead.followers.has(name) || lead.closed.has(name);
  if (answersAsAnotherVoter || cluster.hasExited(voter)) return true;
  // A disk does not matter here, because a quorum commits the removal.
  const absentee = absenteeOf({ ...voter, isVoter: false });
  return cluster.is(name, "left") || endingOf(step, absentee, new Map()) !== undefined;
}

/**
 * Finds a follower by voter id, because a process that restarts from a disk can have the same voter
 * id under another name.
 */
function followerOfVoter(
  { followers }: LeaderState,
  { voterId }: ViewMember,
): Follower | undefined {
  return [...followers.values()].findLast((follower) => follower.voterId === voterId);
}

/**
 * The view that the leader proposes next. In a ring with leases, a key moves only after its
 * previous owner has stopped acting on it.
 *
 * - A member that joins votes at once. It gets its keys when all members have accepted a view that
 *   includes it, because they have then given up those keys.
 * - A silent member loses its keys when its lease ends, or at once if its process has certainly
 *   exited.
 * - Under `majority`, `silent-voters.ts` decides whether a silent member keeps its vote. Under the
 *   other policies it loses its vote at once, so that killed members do not use up the quorum.
 * - A member that leaves is removed at once, because it stopped acting before it asked to leave.
 *
 * @module
 */
import { later } from "../../../../core/kernel/index.ts";
import { hasKeptBase } from "../consensus/checkpoints.ts";
import { nextWeight } from "../grants/key-weights.ts";
import { leaseEndOf } from "../grants/leases.ts";
import {
  meetsFixedQuorum,
  isAnswering,
  isSilent,
  unlistedUntil,
  followerOf,
} from "../consensus/follower-quorums.ts";
import { isPlaceholder } from "../replicated-state.ts";
import type { ReplicatedState, ReplicatedChange, ViewMember } from "../replicated-state.ts";
import { isLeased } from "../quorums.ts";
import type { RingStep } from "../ring-state.ts";
import type { LeaderState, Owning, ViewProgress } from "../leader-state.ts";
import { FEW_FOLLOWERS } from "../timing.ts";
import { keepSilentVoters } from "./silent-voters.ts";
import { reviewBy } from "../consensus/leader-schedule.ts";

/**
 * Returns the next view. In steady state, that is the array `replicated.members` itself, so that
 * locks and updates need not compare views.
 */
export function nextView(
  step: RingStep,
  lead: LeaderState,
  replicated: ReplicatedState,
): readonly ViewMember[] {
  const { members } = replicated;
  if (members.length === lead.followers.size && members.every((one) => isSettled(step, lead, one)))
    return members;
  // With fewer members than a fixed quorum, no member acts. The view then keeps its voters, because
  // any of them can restore the quorum.
  const mayShrink = meetsFixedQuorum(step, lead, isAnswering);
  const remaining = replicated.members.filter((member) => {
    if (isPlaceholder(member)) return false;
    const follower = followerOf(lead, member);
    if (follower !== undefined && !follower.settings.isEligible) return false;
    return !(mayShrink && mayEvict(step, lead, member));
  });
  const accepted = remaining.map((member) => followerOf(lead, member)?.version ?? 0);
  const settledVersion = Math.min(...accepted);
  const proposed = remaining.map((member) => {
    const isKept = !isLeased(step.ring.rule) || (!mayShrink && !lead.followers.has(member.name));
    // A member that has lost its vote regains it only by registering. The time that a new leader
    // allows for registration is not enough.
    const mayVote = member.isVoter || followerOf(lead, member) !== undefined;
    const isVoter = (isKept && member.isVoter) || (mayVote && !isSilent(step, lead, member));
    const next = withVote(reweigh(step, lead, replicated, member, settledVersion), isVoter);
    // A process that has given up its replicated state votes with a new voter id.
    const follower = followerOf(lead, member);
    if (follower === undefined) return next;
    const { voterId, settings } = follower;
    const isSame = voterId === member.voterId && settings.process?.id === member.process?.id;
    return isSame ? next : { ...next, voterId, process: settings.process };
  });
  admit(step, lead, replicated, proposed);
  const view = keepSilentVoters(step, lead, members, proposed);
  if (view.some(({ isVoter }) => isVoter)) return view;
  // Absent members may never return, so they must not become the only voters. The leaving members
  // stay until the leases of the absent members have expired.
  const areAbsent = remaining.every((member) => followerOf(lead, member) === undefined);
  if (remaining.length > 0 && areAbsent && !step.ring.reported.isClosing)
    return [...replicated.members];
  // Start from the unchanged members, so that a vote that was removed and restored does not count
  // as a change.
  return remaining.map((member) => withVote(member, true));
}

/**
 * Whether a member is a responsive voter whose entry in the view matches the settings that it has
 * requested.
 */
function isSettled(step: RingStep, lead: LeaderState, member: ViewMember): boolean {
  const follower = followerOf(lead, member);
  if (follower === undefined || !member.isVoter || isSilent(step, lead, member)) return false;
  const { isEligible, process } = follower.settings;
  const weight = nextWeight(step, lead, follower, member.weight);
  const hasWeight = weight === member.weight && weight === member.settledWeight;
  return (
    isEligible &&
    hasWeight &&
    follower.voterId === member.voterId &&
    process?.id === member.process?.id
  );
}

/** Returns the new or changed members of a view, and the `run` ids of the removed members. */
export function viewChange(
  before: readonly ViewMember[],
  view: readonly ViewMember[],
): Pick<ReplicatedChange, "members" | "removed"> {
  if (view === before) return { members: [], removed: [] };
  const [known, runs] = [new Set(before), new Set(view.map(({ run }) => run))];
  return {
    members: view.filter((member) => !known.has(member)),
    removed: before.map(({ run }) => run).filter((run) => !runs.has(run)),
  };
}

/**
 * Returns the same object if the vote does not change, because only changed members are published.
 */
function withVote(member: ViewMember, isVoter: boolean): ViewMember {
  return isVoter === member.isVoter ? member : { ...member, isVoter };
}

/** Whether a member may be removed, so that others take over its keys and grants. */
function mayEvict(step: RingStep, lead: LeaderState, member: ViewMember): boolean {
  const { ring, cluster, now, timing } = step;
  const { name, run } = member;
  if (cluster.hasExited(member) && member.process?.hasExternalWork === false) return true;
  let endsAt = leaseEndOf(lead, run);
  if (isLeased(ring.rule)) {
    // A map's ring grants nothing under a lease, and a closing leader cannot wait for a lease to
    // end.
    const isUrgent = ring.reported.isClosing && ring.kind === "map";
    const isAbsent = !lead.followers.has(name) && (!member.isVoter || !cluster.live.has(name));
    if (!isSilent(step, lead, member)) return isUrgent && isAbsent;
    if (isUrgent) return true;
  } else {
    if (lead.followers.has(name)) return followerOf(lead, member) === undefined;
    if (cluster.hasDeparted(name) || lead.closed.has(name)) return true;
    if (cluster.live.has(name)) return false;
    endsAt = unlistedUntil(lead, timing);
  }
  if (now < endsAt) reviewBy(lead, endsAt);
  return now >= endsAt;
}

/**
 * Changes a member's weight in two steps. Between the steps, the member acts on the smaller of the
 * two weights, while all other members assume the greater weight.
 */
function reweigh(
  step: RingStep,
  lead: LeaderState,
  replicated: ReplicatedState,
  member: ViewMember,
  settledVersion: number,
): ViewMember {
  const { run, weight, settledWeight } = member;
  if (weight !== settledWeight) {
    const { reweighedIn } = lead as Owning<ViewProgress>;
    const changedIn = reweighedIn.get(run) ?? replicated.position.version;
    reweighedIn.set(run, changedIn);
    if (settledVersion < changedIn) return member;
    reweighedIn.delete(run);
    return { ...member, settledWeight: weight };
  }
  const follower = followerOf(lead, member);
  const requested = follower === undefined ? weight : nextWeight(step, lead, follower, weight);
  return requested === weight || !(requested >= 0) ? member : { ...member, weight: requested };
}

/** Call it before publishing a view that omits the processes in `removed`. */
export function forgetWeightChanges(lead: LeaderState, removed: readonly number[]): void {
  for (const run of removed) (lead as Owning<ViewProgress>).reweighedIn.delete(run);
}

function admit(
  step: RingStep,
  lead: LeaderState,
  replicated: ReplicatedState,
  view: ViewMember[],
): void {
  const { cluster, now, timing } = step;
  const runs = new Set(replicated.members.map(({ run }) => run));
  const before = view.length;
  for (const follower of lead.followers.values()) {
    const { name, voterId, run, settings } = follower;
    if (runs.has(run) || !settings.isEligible || !isAnswering(follower) || !(settings.weight >= 0))
      continue;
    if (cluster.hasExited(settings)) continue;
    // A process with the voter id of a member runs on that member's disk, and therefore also has
    // its store.
    const hasStore = (one: ViewMember): boolean => one.voterId === voterId && !isPlaceholder(one);
    if (!hasKeptBase(replicated, settings) && !replicated.members.some(hasStore)) continue;
    const former = view.findIndex((member) => member.voterId === voterId && member.isVoter);
    const holder = view[former];
    // Two processes with copies of one disk must not vote twice.
    if (holder !== undefined && followerOf(lead, holder) !== undefined) continue;
    if (now < lead.admitsAt) {
      reviewBy(lead, lead.admitsAt);
      return;
    }
    if (holder !== undefined) view[former] = { ...holder, isVoter: false };
    const { process } = settings;
    const weight = nextWeight(step, lead, follower, 0);
    view.push({ name, voterId, run, weight, settledWeight: 0, isVoter: true, process });
  }
  // Admit new members in batches, because each publication goes to every follower. With an arbiter,
  // a publication can commit at once, so each new member would otherwise cause a separate
  // publication.
  if (view.length > before && lead.followers.size > FEW_FOLLOWERS)
    (lead as Owning<ViewProgress>).admitsAt = later(now, timing.staggerMs);
}

/**
 * A leader that is leaving, lacks the compacted records, or is degraded asks a follower to campaign
 * immediately. The successor must still win an election, so a transfer at the wrong time causes
 * only a delay.
 * @module
 */
import { later } from "../../../../core/kernel/index.ts";
import { hasQuorum, isAnswering, followerOf } from "../consensus/follower-quorums.ts";
import { sendGrantedLeases } from "../grants/leases.ts";
import { sendTo } from "../ring-state.ts";
import type { RingStep } from "../ring-state.ts";
import type { LeaderState, Owning, TransferState } from "../leader-state.ts";
import { pauseTransfers } from "../consensus/campaign-state.ts";
import { lacksStore } from "../consensus/checkpoints.ts";
import type { ReplicatedState, ViewMember } from "../replicated-state.ts";
import { isLeased, isQuorum } from "../quorums.ts";
import { becomeLeaderless } from "./roles.ts";
import { votersOf } from "../consensus/vote-count.ts";
import { markDue, reviewBy } from "../consensus/leader-schedule.ts";

/**
 * Transfers leadership if that is due and possible. Returns whether the leader has resigned, or
 * waits only for its disk or the arbiter. The replicated state must be committed.
 */
export function transferLeadership(
  step: RingStep,
  lead: LeaderState,
  replicated: ReplicatedState,
): boolean {
  const { reported } = step.ring;
  if (reported.isEligible && !lacksStore(replicated, reported))
    return transferAsDegraded(step, lead, replicated);
  return lead.writes.length === 0 && transferAsUnfit(step, lead, replicated);
}

function transferAsUnfit(step: RingStep, lead: LeaderState, replicated: ReplicatedState): boolean {
  // First publish this node's releases. Otherwise its successor would count a returned tick as run.
  if ([...replicated.grants.values()].some(({ run, isTaken }) => run === step.ring.run && !isTaken))
    return false;
  if (isLeavingPair(step, replicated.members)) return false;
  const successors = successorsOf(step, lead, replicated);
  const successor = successors.find(({ name }) => !step.cluster.isDegraded(name)) ?? successors[0];
  if (successor !== undefined && !awaitsWrite(step, lead)) resignFor(step, lead, successor);
  return successor !== undefined;
}

/**
 * Transfers the leadership of a degraded leader. The node stays a member, so its grants and its
 * lease continue under the successor.
 */
function transferAsDegraded(
  step: RingStep,
  lead: LeaderState,
  replicated: ReplicatedState,
): boolean {
  const { ring, cluster, now, timing } = step;
  const state = lead as Owning<TransferState>;
  const successor = cluster.isDegraded(step.self)
    ? healthySuccessor(step, lead, replicated)
    : undefined;
  if (successor === undefined) {
    state.resignsAt = undefined;
    return false;
  }
  const dueAt = lead.resignsAt ?? ring.transfersPausedUntil ?? now;
  if (now < dueAt) {
    reviewBy(lead, dueAt);
    return false;
  }
  if (!isLeased(ring.rule) && lead.resignsAt === undefined) {
    // Resign only on a later input, so that the records which this event triggers are queued first.
    state.resignsAt = later(now, 1);
    reviewBy(lead, state.resignsAt);
    step.notify({ type: "ringChanged" });
    return false;
  }
  if (lead.writes.length > 0) return false;
  if (awaitsWrite(step, lead)) return true;
  // The successor may lose its election, or pass leadership back. Leases must be renewed before the
  // next attempt.
  pauseTransfers(ring, later(now, 2 * timing.leaseMs));
  resignFor(step, lead, successor);
  return true;
}

function healthySuccessor(
  step: RingStep,
  lead: LeaderState,
  replicated: ReplicatedState,
): ViewMember | undefined {
  if (step.ring.rule !== "arbiter" && !hasQuorum(step, lead, isAnswering)) return undefined;
  return successorsOf(step, lead, replicated).find(
    ({ name, isVoter }) => isVoter && !step.cluster.isDegraded(name),
  );
}

/**
 * Returns the members that could lead now. The youngest member comes first, because a rolling
 * deployment replaces it last.
 */
function successorsOf(
  { ring, self }: RingStep,
  lead: LeaderState,
  replicated: ReplicatedState,
): ViewMember[] {
  const listed = ring.rule === "arbiter" ? ring.arbitration.leader?.seats : undefined;
  return replicated.members.toReversed().filter((member) => {
    const follower = followerOf(lead, member);
    if (follower === undefined || listed?.includes(member.voterId) === false) return false;
    if (member.name === self || !isAnswering(follower)) return false;
    if (ring.reported.isEligible && lacksStore(replicated, follower.settings)) return false;
    return follower.settings.isEligible && follower.version >= replicated.position.version;
  });
}

/**
 * Postpones a transfer while the leader's messages wait for its disk. The write would otherwise use
 * up the successor's head start, and the former leader would campaign against its successor.
 */
function awaitsWrite(step: RingStep, lead: LeaderState): boolean {
  const { disk } = step.ring;
  if (disk.saved === disk.count) return awaitsSwap(step, lead);
  markDue(lead);
  return true;
}

/**
 * Postpones a transfer until the swap in flight has ended. The successor would read the version
 * that this swap replaces, and its own swap would be refused. A swap that takes two heartbeats may
 * never end, so the leader does not wait longer.
 */
function awaitsSwap({ ring, now, timing }: RingStep, lead: LeaderState): boolean {
  const { call } = ring.arbitration;
  if (call?.isSwap !== true) return false;
  const overdueAt = later(call.at, 2 * timing.heartbeatMs);
  if (now >= overdueAt) return false;
  markDue(lead);
  reviewBy(lead, overdueAt);
  return true;
}

function resignFor(step: RingStep, lead: LeaderState, successor: ViewMember): void {
  // The successor needs three calls to the arbiter before it can renew a lease.
  if (step.ring.rule === "arbiter") sendGrantedLeases(step, lead);
  sendTo(step, successor.name, { type: "takeOver" });
  becomeLeaderless(step, step.timing.heartbeatMs);
}

/**
 * Whether this node is closing, is one of two voters, and is a quorum by itself. It then commits
 * its own removal first. The other voter can complete that change even if it is blocked until this
 * node has exited.
 */
function isLeavingPair({ ring }: RingStep, members: readonly ViewMember[]): boolean {
  const own = votersOf(members, ({ run }) => run === ring.run);
  return (
    ring.reported.isClosing && isLeased(ring.rule) && own.length === 2 && isQuorum(ring.rule, own)
  );
}

/**
 * The transitions between the roles of a node.
 *
 *     becomeCandidate    leaderless, candidate ──▶ candidate   a pre-vote or a vote starts
 *     endCandidacy       candidate ──▶ leaderless              the attempt fails, or the node
 *                                                              yields to another candidate
 *     becomeLeader       candidate, leaderless ──▶ leader      the node wins the vote, or takes
 *                                                              over the arbiter's record
 *     becomeFollower     any ──▶ follower                      another node announces that it leads
 *     becomeLeaderless   any ──▶ leaderless                    the leader is silent or resigns, or
 *                                                              the node votes for another node
 *
 * A leader also follows itself (`followSelf`), using the same messages as its other followers.
 * @module
 */
import { invariant, later, NEVER } from "../../../../core/kernel/index.ts";
import { isLongLeaderless } from "../consensus/election-rank.ts";
import { dropLeases } from "../grants/follower-leases.ts";
import { endRetirement, reviewClaims } from "../grants/own-claims.ts";
import { keepOwnTicks, limitMemory } from "../grants/tick-memory.ts";
import { markFloorForeign, raiseTokenFloor } from "../grants/token-floor.ts";
import { keepsState } from "../recovery/kept-states.ts";
import { abandonRecords } from "../recovery/later-state.ts";
import { drawId, DRAWS_PER_MS, persist } from "../ring-state.ts";
import type { Election, RingState, RingStep, RoleState } from "../ring-state.ts";
import type { LeaderState } from "../leader-state.ts";
import { discardState, replaceVoterId } from "../consensus/acceptor.ts";
import { noteCampaign, resetBackoff, setElectionTimer } from "../consensus/campaign-state.ts";
import { isPlaceholder, viewsOf } from "../replicated-state.ts";
import { isLeased } from "../quorums.ts";
import { sendStatus } from "./status-messages.ts";
import { watchDegradedLeader } from "../consensus/unresponsive-members.ts";
import { staggerOf } from "../consensus/election-rank.ts";

export function becomeCandidate(state: RoleState, election: Election): void {
  invariant(seeksLeader(state), "a leader or follower steps down before it campaigns");
  state.role = { type: "candidate", election };
}

export function endCandidacy(state: RoleState): void {
  if (state.role.type === "candidate") state.role = { type: "leaderless" };
}

export function becomeLeader(ring: RingState, lead: LeaderState): void {
  const state: RoleState = ring;
  invariant(seeksLeader(state), "a leader or follower cannot win an election");
  state.role = { type: "leader", lead };
  setElectionTimer(ring, NEVER);
}

/**
 * Called when the leader receives its own announcement, which is sent only after the disk write has
 * completed.
 */
export function followSelf({ ring, self }: RingStep): void {
  const state: RoleState = ring;
  invariant(state.role.type === "leader", "only a leader follows itself");
  state.role = { ...state.role, leader: self };
  setElectionTimer(ring, NEVER);
}

export function becomeFollower(step: RingStep, leader: string): void {
  const { ring, now, timing } = step;
  const state: RoleState = ring;
  becomeLeaderless(step);
  state.role = { type: "follower", leader };
  // The first heartbeat comes a round trip after the announcement, so a slow election extends the
  // wait for it.
  const waitMs = Math.min(timing.silenceMs + now - ring.leaderlessSince, timing.leaseMs / 2);
  setElectionTimer(ring, isLeased(ring.rule) ? later(now, waitMs) : NEVER);
  watchDegradedLeader(step);
}

function seeksLeader({ role }: RoleState): boolean {
  return role.type === "leaderless" || role.type === "candidate";
}

/** The node stops being leader, candidate or follower. Its lease stays valid. */
export function becomeLeaderless(step: RingStep, waitMs = 0): void {
  const { ring, now } = step;
  const state: RoleState = ring;
  const { lead, leader } = state.role;
  state.role = { type: "leaderless" };
  setElectionTimer(ring, later(now, waitMs + staggerOf(step)));
  if (lead !== undefined) {
    const ids = [...lead.writing, ...lead.writes.map(({ id }) => id)];
    for (const id of ids) step.notify({ type: "recorded", id, isCommitted: false });
    for (const name of lead.followers.keys()) step.relink(name);
    // Without heartbeats, only a status tells the followers that their leader has resigned. The
    // status also releases them from their promises for this leader's read lease.
    if (!isLeased(ring.rule) || now < lead.promisesEndAt)
      for (const name of lead.followers.keys()) if (name !== step.self) sendStatus(step, name);
  }
  if (leader === undefined) return;
  state.leaderlessSince = now;
  resetBackoff(ring, now);
  step.relink(leader);
  step.notify({ type: "ringChanged" });
}

/**
 * Discards the replicated state and replaces the voter id, because a voter that has lost its state
 * must not count as the same voter. The node keeps the ticks and the last token for the next ring.
 */
export function endState(step: RingStep, mayBeAwaited: boolean): void {
  const { ring } = step;
  const state: RoleState = ring;
  becomeLeaderless(step);
  if (ring.replicated === undefined) return;
  raiseTokenFloor(ring, ring.replicated.lastToken);
  keepOwnTicks(step);
  replaceVoterId(ring, drawId(step.rng), mayBeAwaited);
  discardState(ring);
  endRetirement(ring);
  dropLeases(ring);
  state.leaderlessSince = step.now;
  persist(ring);
  step.notify({ type: "ringChanged" });
}

/** Cleans up after the node has left the ring gracefully, or after the ring has ended. */
export function leaveRing(step: RingStep): void {
  step.cluster.acquiredRings.delete(step.ring.name);
  if (!keepsState(step.ring)) return endState(step, mayLackVoter(step));
  setLeft(step.ring, true);
  becomeLeaderless(step);
}

/**
 * Whether an absent voter may still have an old replicated state. An evicted voter may no longer be
 * in the view, so any member failure since the bootstrap counts.
 */
function mayLackVoter({ ring: { replicated, disk, wallOrigin }, cluster }: RingStep): boolean {
  if (replicated === undefined || !disk.isUsed) return false;
  const bootstrappedAt = replicated.position.historyId / DRAWS_PER_MS - wallOrigin;
  const failed = cluster.namesWith((one) => one.state === "silent" && one.since >= bootstrappedAt);
  return failed.length > 0 || viewsOf(replicated).flat().some(isPlaceholder);
}

/**
 * A ring that the node has left accepts no more messages, and is removed after its last disk write.
 */
export function setLeft(state: RoleState, hasLeft: boolean): void {
  state.hasLeft = hasLeft;
}

/** Makes a dormant ring take part in elections. */
export function wakeRing({ ring, now }: RingStep, waitMs: number): void {
  const state: RoleState = ring;
  if (!state.isDormant) return;
  state.isDormant = false;
  state.leaderlessSince = now;
  noteCampaign(ring, now);
  setElectionTimer(ring, later(now, waitMs));
}

/**
 * Ends a split brain: discards this replicated state in favor of the state of a ring that was
 * bootstrapped separately.
 */
export function abandonHistory(step: RingStep, winner: string): void {
  const { name: ring, committed, replicated, rule } = step.ring;
  // After a restart, only the records show that the ring has acted. The other ring already has
  // these records if it started from this node's snapshot.
  const hasRecords = (replicated?.records.size ?? 0) > 0;
  // A node that has lost its leader may have missed the commit of the state that it has accepted.
  const mayHaveActed = hasRecords || (replicated !== undefined && isLongLeaderless(step));
  const isLent = step.cluster.acquiredRings.has(ring);
  const hasActed = isLeased(rule) && (committed !== undefined || (mayHaveActed && !isLent));
  if (replicated !== undefined && isLeased(rule)) limitMemory(step, step.now);
  if (hasActed) abandonRecords(step);
  endState(step, true);
  if (hasActed) markFloorForeign(step.ring);
  reviewClaims(step);
  if (hasActed) step.notify({ type: "ringMemoryLost", cause: "foundedApart", names: [winner] });
}

/**
 * Sends a follower a status that shows that this node is no longer the leader. With a policy that
 * is unnecessary, because the follower notices the missing heartbeats.
 */
export function denyLeadership(step: RingStep, follower: string): void {
  if (!isLeased(step.ring.rule) && follower !== step.self) sendStatus(step, follower);
}

/**
 * How a node gives up a role in a ring, and how long it then waits before it becomes a candidate.
 * @module
 */
import { later } from "../../../../core/kernel/index.ts";
import { Rendezvous } from "../../ownership/index.ts";
import { keepsLedger } from "../recovery/kept-ledgers.ts";
import { reviewClaims } from "../grants/own-claims.ts";
import { isLeased } from "./quorums.ts";
import { drawId, persist } from "../ring-state.ts";
import type { RingStep } from "../ring-state.ts";
import { sendStatus } from "./status-messages.ts";
import { keepOwnTicks, limitMemory } from "../grants/tick-memory.ts";

/**
 * Ranks among the nodes that may bootstrap a ring. Further nodes share the last rank, because they
 * would wait only a little longer.
 */
const MAX_RANKS = 64;

/** The node stops being leader, candidate or follower. Its lease stays valid. */
export function becomeLeaderless(step: RingStep, waitMs = 0): void {
  const { ring, now } = step;
  const { lead, coordinator } = ring;
  ring.lead = undefined;
  ring.election = undefined;
  ring.coordinator = undefined;
  ring.campaignAt = later(now, waitMs + staggerOf(step));
  if (lead !== undefined) {
    const ids = [...lead.writing, ...lead.writes.map(({ id }) => id)];
    for (const id of ids) step.notify({ type: "recorded", id, isCommitted: false });
    for (const name of lead.followers.keys()) step.relink(name);
    // The status ends the promises for its read lease.
    if (now < lead.promisesEndAt)
      for (const name of lead.followers.keys()) if (name !== step.self) sendStatus(step, name);
  }
  if (coordinator === undefined) return;
  ring.leaderlessSince = now;
  ring.campaignedAt = now;
  ring.failures = 0;
  step.relink(coordinator);
  step.notify({ type: "ringChanged" });
}

/**
 * Gives up the ledger, and with it the seat: a voter that has forgotten must not count as the same
 * one. The node keeps the ticks and the last token for the next ring.
 */
function endLedger(step: RingStep): void {
  const { ring } = step;
  becomeLeaderless(step);
  if (ring.ledger === undefined) return;
  ring.floor = Math.max(ring.floor, ring.ledger.lastToken);
  keepOwnTicks(step);
  ring.formerSeat = ring.seat;
  ring.seat = drawId(step.rng);
  ring.ledger = undefined;
  ring.committed = undefined;
  ring.isCommitted = false;
  ring.isRetired = false;
  ring.leaseUntil = undefined;
  ring.promise = undefined;
  ring.leaderlessSince = step.now;
  persist(ring);
  step.notify({ type: "ringChanged" });
}

/** The node has left the ring gracefully, or the ring has ended. */
export function leaveRing(step: RingStep): void {
  step.cluster.lentRings.delete(step.ring.name);
  if (!keepsLedger(step.ring)) return endLedger(step);
  step.ring.hasLeft = true;
  becomeLeaderless(step);
}

/** Ends a split brain: gives up this ledger for that of a ring which was founded separately. */
export function abandonHistory(step: RingStep, winner: string): void {
  const { name: ring, committed, ledger, rule } = step.ring;
  // After a restart, only the records show that the ring has acted. The other ring has them if it began with this node's snapshot.
  const hasRecords = (ledger?.records.size ?? 0) > 0 && !step.cluster.lentRings.has(ring);
  const hasActed = isLeased(rule) && (committed !== undefined || hasRecords);
  const followers = [...(step.ring.lead?.followers.keys() ?? [])];
  if (ledger !== undefined && isLeased(rule)) limitMemory(step, step.now);
  endLedger(step);
  for (const name of followers) denyLeadership(step, name);
  if (hasActed) step.ring.strangersFloor = step.ring.floor;
  reviewClaims(step);
  if (hasActed) step.notify({ type: "ringMemoryLost", cause: "foundedApart", names: [winner] });
}

/**
 * Sends a follower a status that shows that this node is no leader. With a policy, the missing
 * beats do that.
 */
export function denyLeadership(step: RingStep, follower: string): void {
  if (!isLeased(step.ring.rule) && follower !== step.self) sendStatus(step, follower);
}

/** Whether it may give up its ledger for that of a younger ring: its own has had no leader for a whole lease. */
export function isLongLeaderless({ ring, timing, now }: RingStep): boolean {
  return ring.coordinator === undefined && now >= later(ring.leaderlessSince, timing.graceMs);
}

/**
 * The node's rank among the candidates: the oldest voter first. Without a view, the hash of the
 * ring's name decides.
 */
export function rankOf({ ring, cluster, self }: RingStep): number {
  if (ring.ledger === undefined) {
    const all = [self, ...cluster.participants].map((name) => ({ name, weight: 1 }));
    const rank = new Rendezvous(all).owners(ring.name, MAX_RANKS).indexOf(self);
    return rank === -1 ? MAX_RANKS : rank;
  }
  const line = ring.ledger.members.filter(({ name, isVoter }) => isVoter && !cluster.isGone(name));
  const rank = line.findIndex(({ seat }) => seat === ring.seat);
  return rank === -1 ? line.length : rank;
}

/**
 * The wait before a campaign. Each further slot has twice as many ranks, so the wait grows with log
 * n.
 */
export function staggerOf(step: RingStep): number {
  const slots = 32 - Math.clz32(rankOf(step));
  return slots === 0 ? 0 : (slots + step.rng.below(1024) / 1024) * step.timing.staggerMs;
}

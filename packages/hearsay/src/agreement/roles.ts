/**
 * How a node gives up a role in a ring, and how long it then waits before it stands as a candidate.
 * @module
 */
import { later } from "../kernel/index.ts";
import { Rendezvous } from "../ownership/index.ts";
import { reviewClaims } from "./own-claims.ts";
import { isLeased } from "./quorums.ts";
import { drawId, persist } from "./ring-state.ts";
import type { RingStep } from "./ring-state.ts";
import { sendStatus } from "./statements.ts";

/** Places in the line of founders that are told apart. */
const MAX_RANKS = 64;

/** It is no coordinator, candidate or follower any more. Its lease goes on. */
export function becomeOrphan(step: RingStep, waitMs = 0): void {
  const { ring, now } = step;
  const { lead, coordinator } = ring;
  ring.lead = undefined;
  ring.election = undefined;
  ring.coordinator = undefined;
  ring.campaignAt = later(now, waitMs + staggerOf(step));
  if (lead !== undefined) {
    const ids = [...lead.writing, ...lead.writes.map(({ id }) => id)];
    for (const id of ids) step.tell({ type: "recorded", id, isCommitted: false });
    for (const name of lead.followers.keys()) step.relink(name);
  }
  if (coordinator === undefined) return;
  ring.orphanedAt = now;
  ring.campaignedAt = now;
  ring.failures = 0;
  step.relink(coordinator);
  step.tell({ type: "ringChanged" });
}

/** Gives up the ledger, and with it the seat: a voter that has forgotten must not count as the same one. */
function forgetLedger(step: RingStep): void {
  const { ring } = step;
  becomeOrphan(step);
  if (ring.ledger === undefined) return;
  ring.floor = Math.max(ring.floor, ring.ledger.lastToken);
  ring.formerSeat = ring.seat;
  ring.seat = drawId(step.rng);
  ring.ledger = undefined;
  ring.committed = undefined;
  ring.isCommitted = false;
  ring.isRetired = false;
  ring.leaseUntil = undefined;
  ring.orphanedAt = step.now;
  persist(ring);
  step.tell({ type: "ringChanged" });
}

/** It has left the ring in good order, or the ring is over. */
export function endLedger(step: RingStep): void {
  const { ring } = step;
  if (ring.ledger !== undefined)
    ring.ticks = [...ring.ledger.grants.values()].filter(({ isTaken }) => isTaken);
  forgetLedger(step);
}

/** Leaves its history for that of a ring which was founded apart. */
export function defect(step: RingStep, winner: string): void {
  const hasActed = step.ring.committed !== undefined && isLeased(step.ring.rule);
  const followers = [...(step.ring.lead?.followers.keys() ?? [])];
  forgetLedger(step);
  for (const name of followers) disclaimOffice(step, name);
  if (hasActed) step.ring.strangersFloor = step.ring.floor;
  reviewClaims(step);
  if (hasActed) step.tell({ type: "ringMemoryLost", cause: "foundedApart", names: [winner] });
}

/** Tells a node that follows this one that it is no coordinator. With a policy, the missing beats say so. */
export function disclaimOffice(step: RingStep, follower: string): void {
  if (!isLeased(step.ring.rule) && follower !== step.self) sendStatus(step, follower);
}

/** Whether it may give up its ledger for that of a younger ring: its own has had no coordinator for a whole lease. */
export function isStranded({ ring, timing, now }: RingStep): boolean {
  return ring.coordinator === undefined && now >= later(ring.orphanedAt, timing.graceMs);
}

/** Its place among those that may stand: the oldest voter first, or before there is a view, by the ring's name. */
export function rankOf({ ring, roster, self }: RingStep): number {
  if (ring.ledger === undefined) {
    const all = [self, ...roster.listeners].map((name) => ({ name, weight: 1 }));
    const rank = new Rendezvous(all).owners(ring.name, MAX_RANKS).indexOf(self);
    return rank === -1 ? MAX_RANKS : rank;
  }
  const line = ring.ledger.members.filter(({ name, isVoter }) => isVoter && !roster.isGone(name));
  const rank = line.findIndex(({ seat }) => seat === ring.seat);
  return rank === -1 ? line.length : rank;
}

/** Twice as many candidates share each further turn, so the wait hardly grows with the ring. */
export function staggerOf(step: RingStep): number {
  const turns = 32 - Math.clz32(rankOf(step));
  return turns === 0 ? 0 : (turns + step.rng.below(1024) / 1024) * step.timing.turnMs;
}

/**
 * How a ring ends when its last member leaves. The next node that opens it founds it anew.
 *
 * Its ticks and records would end with it. So the coordinator first asks all members of the cluster whether one has just opened the
 * ring, and hands over to that one.
 * @module
 */
import { earlier, later } from "../kernel/index.ts";
import { listedSeats } from "./arbitration.ts";
import type { Ledger } from "./ledger.ts";
import type { CoordinatorState, RingStep } from "./ring-state.ts";
import { endLedger } from "./roles.ts";
import { announceTo, askStatus } from "./status-messages.ts";

/**
 * Whether the last member must wait for a successor. It waits one beat at most: a voter that ended
 * without its removal would halt the ring.
 */
export function awaitsSuccessor(
  step: RingStep,
  lead: CoordinatorState,
  { grants, records }: Ledger,
): boolean {
  const { cluster, now, timing } = step;
  if (records.size === 0 && ![...grants.values()].some(({ ttlMs }) => ttlMs > 0)) return false;
  if (lead.finalPoll === undefined) {
    const asked = cluster.participants.filter((name) => !lead.followers.has(name));
    askStatus(step, asked);
    lead.finalPoll = { pending: new Set(asked), endsAt: later(now, timing.beatMs) };
  }
  const { pending, endsAt } = lead.finalPoll;
  const isOpen = (name: string): boolean =>
    !lead.followers.has(name) && !cluster.isGone(name) && !cluster.of9fb040c.has(name);
  const hasCandidate = [...lead.followers.values()].some(({ wish }) => wish.isEligible);
  if (now >= endsAt || !(hasCandidate || [...pending].some(isOpen))) return false;
  lead.reviewAt = earlier(lead.reviewAt, endsAt);
  return true;
}

/** The view without members is committed. */
export function announceRingEnd(step: RingStep, lead: CoordinatorState): void {
  const { ring, cluster } = step;
  if (ring.rule === "arbiter" && listedSeats(step).size > 0) return;
  const others = new Set([...cluster.participants, ...lead.followers.keys()]);
  others.delete(step.self);
  announceTo(step, others, true);
  cluster.forgetHint(ring.name);
  endLedger(step);
}

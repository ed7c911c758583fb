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
import type { Lead, RingStep } from "./ring-state.ts";
import { endLedger } from "./roles.ts";
import { announceTo, askStatus } from "./statements.ts";

/** Whether the last member must stay a moment. It waits one beat at most: a voter that ended without its removal would halt the ring. */
export function awaitsHeir(step: RingStep, lead: Lead, { grants, records }: Ledger): boolean {
  const { roster, now, timing } = step;
  if (records.size === 0 && ![...grants.values()].some(({ ttlMs }) => ttlMs > 0)) return false;
  if (lead.lastCall === undefined) {
    const asked = roster.listeners.filter((name) => !lead.followers.has(name));
    askStatus(step, asked);
    lead.lastCall = { pending: new Set(asked), endsAt: later(now, timing.beatMs) };
  }
  const { pending, endsAt } = lead.lastCall;
  const isOpen = (name: string): boolean =>
    !lead.followers.has(name) && !roster.isGone(name) && !roster.of9fb040c.has(name);
  const hasCandidate = [...lead.followers.values()].some(({ wish }) => wish.isEligible);
  if (now >= endsAt || !(hasCandidate || [...pending].some(isOpen))) return false;
  lead.reviewAt = earlier(lead.reviewAt, endsAt);
  return true;
}

/** The view without members is committed. */
export function dissolve(step: RingStep, lead: Lead): void {
  const { ring, roster } = step;
  if (ring.rule === "arbiter" && listedSeats(step).size > 0) return;
  const others = new Set([...roster.listeners, ...lead.followers.keys()]);
  others.delete(step.self);
  announceTo(step, others, true);
  roster.setHint(ring.name, undefined);
  endLedger(step);
}

/**
 * Claims that take a lock only if it is free.
 *
 * The holder's release may still be in flight when such a claim arrives. So the leader refuses the
 * claim only after the holder has answered a later heartbeat round. That answer arrives after any
 * release that the holder sent earlier.
 * @module
 */
import { later } from "../../../../core/kernel/index.ts";
import type { Grant, ReplicatedState } from "../replicated-state.ts";
import { sendTo } from "../ring-state.ts";
import type { RingStep } from "../ring-state.ts";
import type { LeaderState, Follower, QueuedClaim, Owning, TryState } from "../leader-state.ts";
import { reviewBy } from "../consensus/leader-schedule.ts";
import { sendRoundBy } from "./leases.ts";

/** Notes that a claim with `isTry` is waiting for a grant or a refusal. */
export function noteTry(lead: LeaderState, key: string): void {
  (lead as Owning<TryState>).triedKeys.add(key);
}

/** @param changes the grants that the next publication changes */
export function refuseTries(
  step: RingStep,
  lead: LeaderState,
  { grants }: ReplicatedState,
  changes: ReadonlyMap<string, Grant | undefined>,
): void {
  const { triedKeys } = lead;
  if (triedKeys.size === 0) return;
  (lead as Owning<TryState>).triedKeys = new Set();
  for (const follower of lead.followers.values()) {
    for (const claim of follower.claims.active(undefined, triedKeys)) {
      const grant = grants.get(claim.key);
      if (!claim.isTry || (grant?.run === follower.run && grant.claim === claim.id)) continue;
      if (grant === undefined || changes.has(claim.key) || !isHeld(step, lead, grant, claim)) {
        noteTry(lead, claim.key);
      } else sendRefusal(step, follower, claim);
    }
  }
}

/** A holder that does not answer within a heartbeat keeps the lock until its lease ends. */
function isHeld(step: RingStep, lead: LeaderState, grant: Grant, claim: QueuedClaim): boolean {
  const { now, timing } = step;
  if (claim.check === undefined) {
    claim.check = { round: lead.round + 1, endsAt: later(now, timing.heartbeatMs) };
    sendRoundBy(lead, now);
  }
  const { round, endsAt } = claim.check;
  const holder = [...lead.followers.values()].find(({ run }) => run === grant.run);
  if ((holder?.round ?? 0) >= round || now >= endsAt) return true;
  reviewBy(lead, endsAt);
  return false;
}

export function sendRefusal(step: RingStep, follower: Follower, { id }: QueuedClaim): void {
  follower.claims.delete(id);
  sendTo(step, follower.name, { type: "refusal", id });
}

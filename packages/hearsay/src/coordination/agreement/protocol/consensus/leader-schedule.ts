/**
 * When a leader next looks for a change to publish, and when it next checks its timeouts.
 * @module
 */
import { earlier } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import type { LeaderSchedule, LeaderState, Owning } from "../leader-state.ts";

/** The replicated state may need a change. */
export function markDue(lead: LeaderState): void {
  (lead as Owning<LeaderSchedule>).isDue = true;
}

export function clearDue(lead: LeaderState): void {
  (lead as Owning<LeaderSchedule>).isDue = false;
}

export function setReviewTimer(lead: LeaderState, at: Instant): void {
  (lead as Owning<LeaderSchedule>).reviewAt = at;
}

/** The leader checks its timeouts at this time, or earlier. */
export function reviewBy(lead: LeaderState, at: Instant): void {
  setReviewTimer(lead, earlier(lead.reviewAt, at));
}

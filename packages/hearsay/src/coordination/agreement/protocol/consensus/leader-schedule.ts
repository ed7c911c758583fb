/**
 * The leader's schedule: when it next looks for a change to publish, and when it next checks its
 * timeouts.
 * @module
 */
import { earlier } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import type { LeaderSchedule, LeaderState, Owning } from "../leader-state.ts";

export function markDue(lead: LeaderState): void {
  (lead as Owning<LeaderSchedule>).isDue = true;
}

export function clearDue(lead: LeaderState): void {
  (lead as Owning<LeaderSchedule>).isDue = false;
}

export function setReviewTimer(lead: LeaderState, at: Instant): void {
  (lead as Owning<LeaderSchedule>).reviewAt = at;
}

/** Ensures that the leader checks its timeouts no later than `at`. */
export function reviewBy(lead: LeaderState, at: Instant): void {
  setReviewTimer(lead, earlier(lead.reviewAt, at));
}

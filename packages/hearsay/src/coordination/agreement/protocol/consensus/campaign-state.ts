/**
 * The election timer, and what a node remembers from one election attempt to the next.
 * @module
 */
import type { Instant } from "../../../../core/kernel/index.ts";
import type { CampaignState, Election } from "../ring-state.ts";

export function setElectionTimer(state: CampaignState, at: Instant): void {
  state.campaignAt = at;
}

/** Restarts the period during which the node yields to other candidates. */
export function noteCampaign(state: CampaignState, now: Instant): void {
  state.campaignedAt = now;
}

export function pauseTransfers(state: CampaignState, until: Instant): void {
  state.transfersPausedUntil = until;
}

export function countAttempt(state: CampaignState): void {
  state.attempts++;
}

export function countFailedAttempt(state: CampaignState): void {
  state.failures++;
}

export function resetBackoff(state: CampaignState, now: Instant): void {
  state.campaignedAt = now;
  state.failures = 0;
}

export function noteTerm(state: CampaignState, term: number): void {
  state.highestTerm = Math.max(state.highestTerm, term);
}

/**
 * Remembers which members were missing in a failed election, so that the report of a lost quorum
 * can name them.
 */
export function noteAbsentees(state: CampaignState, { pending, answers }: Election): void {
  state.unanswered = pending;
  state.starting = [...answers].filter(([, status]) => status.isStarting).map(([name]) => name);
}

/** @param isContact whether later attempts should ask the sender, even if it is outside the view */
export function noteSender(state: CampaignState, name: string, isContact: boolean): void {
  state.unanswered.delete(name);
  if (isContact) state.contacts.add(name);
}

export function forgetContact(state: CampaignState, name: string): void {
  state.contacts.delete(name);
}

/** Clears the results of earlier attempts. Called when the node has found a leader. */
export function forgetAttempts(state: CampaignState): void {
  state.unanswered.clear();
  state.starting = [];
  state.contacts.clear();
}

/**
 * The state on which the safety of consensus depends: the voter's identity, its term and its
 * replicated state.
 *
 * Invariant: a voter's term never decreases, the voter votes at most once in a term, and it accepts
 * only changes of its current term. Callers reject invalid messages first, so a failed assertion
 * here is a bug in this node.
 * @module
 */
import { invariant } from "../../../../core/kernel/index.ts";
import { persist } from "../ring-state.ts";
import type { AcceptorState, RingState } from "../ring-state.ts";
import type { RingSuccessors, VoterState } from "../wire.ts";
import { applyChange, emptyReplicatedState } from "../replicated-state.ts";
import type { ReplicatedState, ReplicatedChange, ViewMember } from "../replicated-state.ts";

/** A voter votes only by entering a term, so the stored term is also the record of its vote. */
export function recordVote(ring: RingState, term: number): void {
  invariant(term > ring.term, "a voter votes at most once in a term");
  enterTerm(ring, term);
  persist(ring);
}

/** The caller must `persist` the term before it sends a message. */
export function enterTerm(state: AcceptorState, term: number): void {
  invariant(term >= state.term, "the term never decreases");
  state.term = term;
}

/** Applies a change of the current leader, and returns the new, uncommitted state. */
export function storeChange(ring: RingState, change: ReplicatedChange): ReplicatedState {
  const state: AcceptorState = ring;
  const base = change.baseId === 0 ? undefined : state.replicated;
  invariant(change.position.term === state.term, "a voter accepts only changes of its term");
  invariant(change.baseId === (base?.position.id ?? 0), "a change applies only to its base");
  state.replicated = applyChange(base ?? emptyReplicatedState(), change);
  state.successors = undefined;
  state.isCommitted = false;
  if (base === undefined) {
    markAllRecordsChanged(state);
    // After a snapshot, the last committed view may be outdated, because the node may have missed
    // commits. Use the prior view, whose members may still own their keys.
    state.committed &&= state.replicated.prior;
  }
  for (const { key } of change.records) state.changedRecords?.push(key);
  persist(ring);
  return state.replicated;
}

/** @param view the view that is in force from now on */
export function markCommitted(state: AcceptorState, view: readonly ViewMember[] | undefined): void {
  state.isCommitted = true;
  state.committed = view;
}

/** Ends joint consensus: a quorum of the previous view is no longer required. */
export function dropPrior(ring: RingState): void {
  if (ring.replicated?.prior === undefined || ring.replicated.members.length === 0) return;
  if (ring.replicated.prior !== ring.replicated.members) persist(ring);
  ring.replicated.prior = undefined;
}

export function markAllRecordsChanged(state: AcceptorState): void {
  state.changedRecords = undefined;
}

export function markRecordsReported(state: AcceptorState): void {
  state.changedRecords = [];
}

export function discardState(state: AcceptorState): void {
  state.replicated = undefined;
  state.successors = undefined;
  state.committed = undefined;
  state.isCommitted = false;
}

/** A voter that has discarded its replicated state must not count as the same voter. */
export function replaceVoterId(state: AcceptorState, voterId: number, mayBeAwaited: boolean): void {
  state.mayBeAwaited = mayBeAwaited;
  state.formerVoterId = state.voterId;
  state.voterId = voterId;
}

/** Restores the stored voter of an earlier process, whose identity this node takes over. */
export function restoreAcceptor(state: AcceptorState, stored: VoterState): void {
  state.voterId = stored.voterId;
  state.formerVoterId = stored.formerVoterId;
  state.mayBeAwaited = stored.mayBeAwaited === true;
  state.term = stored.term;
  state.replicated = stored.replicated && applyChange(emptyReplicatedState(), stored.replicated);
  state.successors = stored.successors;
}

export function setSuccessors(state: AcceptorState, successors: RingSuccessors): void {
  state.successors = successors;
}

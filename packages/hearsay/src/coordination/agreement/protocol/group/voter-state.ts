/**
 * What a voter keeps on a disk: its voter id, its term and its ledger. With them, a restarted process is the same voter.
 * @module
 */
import { DecodeError, HOUR_MS, NEVER } from "../../../../core/kernel/index.ts";
import { extendLeaseBound, makePromise } from "../grants/follower-leases.ts";
import { keepTicks, restoreTicks } from "../grants/tick-memory.ts";
import { raiseTokenFloor, restoreTokenFloor } from "../grants/token-floor.ts";
import { noteRecordTime } from "../recovery/later-ledger.ts";
import { DRAWS_PER_MS, persist } from "../ring-state.ts";
import type { RingState, RingStep } from "../ring-state.ts";
import { VOTER_STATE } from "../wire.ts";
import type { RingSuccessors, VoterState } from "../wire.ts";
import { discardLedger, restoreAcceptor } from "../consensus/acceptor.ts";
import { setElectionTimer } from "../consensus/campaign-state.ts";
import { applyChange, emptyLedger, snapshotOf, viewsOf } from "../ledger.ts";
import type { ViewMember } from "../ledger.ts";
import { isQuorum } from "../quorums.ts";
import type { QuorumRule } from "../quorums.ts";
import { becomeLeaderless } from "./roles.ts";
import { votersOf } from "../consensus/vote-count.ts";

/** Asks for a write, if something has changed and none is in flight. */
export function saveVoter({ ring, now, notify }: RingStep): void {
  const { disk } = ring;
  if (disk.asked === disk.count || disk.saved < disk.asked) return;
  disk.asked = disk.count;
  disk.askedAt = now;
  notify({ type: "ringSave", count: disk.count, bytes: voterFileOf(ring) });
}

export function voterFileOf(ring: RingState): Uint8Array {
  const { name, term, voterId, formerVoterId, floor, ticks, recordedAtMs } = ring;
  const ledger = ring.ledger && snapshotOf(ring.ledger);
  const rule = String(ring.rule);
  const state = {
    type: "voterState",
    ring: name,
    term,
    rule,
    voterId,
    formerVoterId,
    floor,
    ledger,
    ticks,
    promisedTo: ring.promise?.holder,
    recordedAtMs,
    successors: ring.successors,
    mayBeAwaited: ring.mayBeAwaited,
  } as const;
  return encodeVoterState(state);
}

/** The file of a ring that is not open, with these successors; `undefined` if the file has no ledger of that ring. */
export function withSuccessors(
  name: string,
  bytes: Uint8Array,
  successors: RingSuccessors,
): Uint8Array | undefined {
  const state = decodeVoterState(bytes);
  if (state?.ring !== name || state.ledger === undefined) return undefined;
  return encodeVoterState({ ...state, successors });
}

function encodeVoterState(state: VoterState): Uint8Array {
  const bytes = new Uint8Array(VOTER_STATE.sizeOf(state));
  VOTER_STATE.encodeInto(state, bytes, 0);
  return bytes;
}

export function onSaved({ ring, now }: RingStep, count: number): void {
  const { disk } = ring;
  disk.saved = Math.max(disk.saved, Math.min(count, disk.asked));
  if (disk.saved === disk.asked) disk.askedAt = NEVER;
  if (!disk.isFailing) return;
  disk.isFailing = false;
  setElectionTimer(ring, now);
}

export function setKeepsLedger({ disk }: RingState, keepsLedger: boolean): void {
  disk.keepsLedger = keepsLedger;
}

/** A vote that is not stored must not count, so the node abstains, and the other voters continue without it. */
export function onSaveFailed(step: RingStep): void {
  const { ring } = step;
  if (ring.disk.isFailing) return;
  ring.disk.isFailing = true;
  ring.outbox.length = 0;
  becomeLeaderless(step);
  step.notify({ type: "ringChanged" });
}

/** No write has succeeded yet, so no vote of this process has left it, and it can still become the earlier voter. */
export function restoreLate(step: RingStep, bytes: Uint8Array): void {
  const { ring } = step;
  onSaveFailed(step);
  discardLedger(ring);
  restoreVoter(step, bytes);
  persist(ring);
  onSaved(step, ring.disk.asked);
}

/** Restores the state of an earlier process. If that had another policy, only its tokens and ticks count. */
export function restoreVoter(step: RingStep, bytes: Uint8Array): void {
  const { ring } = step;
  const state = decodeVoterState(bytes);
  if (state?.ring !== ring.name) return;
  restoreTokenFloor(ring, state.floor);
  restoreTicks(step, state.ticks);
  if (state.rule !== String(ring.rule)) {
    raiseTokenFloor(ring, state.ledger?.lastToken ?? 0);
    keepTicks(step, state.ledger?.grants.filter(({ ttlMs }) => ttlMs > 0) ?? []);
    return;
  }
  restoreAcceptor(ring, state);
  noteRecordTime(ring, state.recordedAtMs);
  if (state.ledger === undefined) return;
  // Answered heartbeats are not stored, so assume that it has just helped to grant a lease (PaxosLease).
  extendLeaseBound(step);
  if (state.promisedTo !== undefined)
    makePromise(step, state.promisedTo, state.ledger.position.term);
}

/** The policy of the ring whose ledger a file has, and when that ring was bootstrapped; `undefined` if the file has no ledger. */
export function storedRingOf(
  name: string,
  bytes: Uint8Array,
): { readonly rule: string; readonly foundedMs: number } | undefined {
  const state = decodeVoterState(bytes);
  if (state?.ring !== name || state.ledger === undefined) return undefined;
  const { origin, position } = state.ledger;
  return { rule: state.rule, foundedMs: origin?.term ?? position.historyId / DRAWS_PER_MS };
}

/** Whether a file has a ledger of this ring and policy, from which the node `self` can neither be elected nor recover alone. */
export function needsOtherVoters(
  self: string,
  ring: string,
  rule: QuorumRule,
  bytes: Uint8Array,
): boolean {
  const state = decodeVoterState(bytes);
  if (state?.ring !== ring || state.rule !== String(rule) || state.ledger === undefined)
    return false;
  const isOwn = ({ name, voterId }: ViewMember): boolean =>
    name === self || voterId === state.voterId || voterId === state.formerVoterId;
  const views = viewsOf(applyChange(emptyLedger(), state.ledger));
  return views.some((view) => !isQuorum(rule, votersOf(view, isOwn)));
}

/**
 * From when the file of an ended ring has nothing that a later ring needs, in ms since 1970;
 * `undefined` if never. A later ring starts its tokens at the wall clock of any member, so the last
 * token is kept for much longer than clocks may differ.
 */
export function votesObsoleteAtMs(name: string, bytes: Uint8Array): number | undefined {
  const state = decodeVoterState(bytes);
  if (state?.ring !== name || state.ledger !== undefined || state.formerVoterId === 0)
    return undefined;
  if (state.ticks.length > 0 || state.mayBeAwaited === true) return undefined;
  return state.floor / DRAWS_PER_MS + HOUR_MS;
}

/** The name of the ring whose state a file has. */
export function storedRingName(bytes: Uint8Array): string | undefined {
  return decodeVoterState(bytes)?.ring;
}

/** `undefined` for bytes that are no voter's state. */
export function decodeVoterState(bytes: Uint8Array): VoterState | undefined {
  const { prefix } = VOTER_STATE;
  if (prefix.some((byte, i) => bytes[i] !== byte)) return undefined;
  try {
    return VOTER_STATE.decode(bytes, prefix.length, bytes.length);
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

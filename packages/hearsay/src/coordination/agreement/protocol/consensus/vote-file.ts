/**
 * The contents of a vote file: a voter's id, term and replicated state. A restarted process that
 * loads them continues as the same voter.
 * @module
 */
import { DecodeError, HOUR_MS } from "../../../../core/kernel/index.ts";
import { DRAWS_PER_MS } from "../ring-state.ts";
import type { RingState } from "../ring-state.ts";
import { VOTER_STATE } from "../wire.ts";
import type { RingSuccessors, VoterState } from "../wire.ts";
import { applyChange, emptyReplicatedState, snapshotOf, viewsOf } from "../replicated-state.ts";
import type { ViewMember } from "../replicated-state.ts";
import { isQuorum } from "../quorums.ts";
import type { QuorumRule } from "../quorums.ts";
import { votersOf } from "./vote-count.ts";

export function voterFileOf(ring: RingState): Uint8Array {
  const { name, term, voterId, formerVoterId, floor, ticks, recordedAtMs } = ring;
  const replicated = ring.replicated && snapshotOf(ring.replicated);
  const rule = String(ring.rule);
  const state = {
    type: "voterState",
    ring: name,
    term,
    rule,
    voterId,
    formerVoterId,
    floor,
    replicated,
    ticks,
    promisedTo: ring.promise?.holder,
    recordedAtMs,
    successors: ring.successors,
    mayBeAwaited: ring.mayBeAwaited,
  } as const;
  return encodeVoterState(state);
}

/**
 * Returns the vote file of a ring that is not open, with `successors` added. Returns `undefined` if
 * the file has no replicated state of that ring.
 */
export function withSuccessors(
  name: string,
  bytes: Uint8Array,
  successors: RingSuccessors,
): Uint8Array | undefined {
  const state = decodeVoterState(bytes);
  if (state?.ring !== name || state.replicated === undefined) return undefined;
  return encodeVoterState({ ...state, successors });
}

/**
 * Returns the policy and the bootstrap time of the ring in a vote file, or `undefined` if the file
 * has no replicated state.
 */
export function storedRingOf(
  name: string,
  bytes: Uint8Array,
): { readonly rule: string; readonly foundedMs: number } | undefined {
  const state = decodeVoterState(bytes);
  if (state?.ring !== name || state.replicated === undefined) return undefined;
  const { origin, position } = state.replicated;
  return { rule: state.rule, foundedMs: origin?.term ?? position.historyId / DRAWS_PER_MS };
}

/**
 * Whether a vote file has a replicated state of this ring and policy from which the node `self` can
 * neither be elected nor recover without other voters.
 */
export function needsOtherVoters(
  self: string,
  ring: string,
  rule: QuorumRule,
  bytes: Uint8Array,
): boolean {
  const state = decodeVoterState(bytes);
  if (state?.ring !== ring || state.rule !== String(rule) || state.replicated === undefined)
    return false;
  const isOwn = ({ name, voterId }: ViewMember): boolean =>
    name === self || voterId === state.voterId || voterId === state.formerVoterId;
  const views = viewsOf(applyChange(emptyReplicatedState(), state.replicated));
  return views.some((view) => !isQuorum(rule, votersOf(view, isOwn)));
}

/**
 * Returns the time, in ms since 1970, after which no later ring needs the vote file of an ended
 * ring, or `undefined` if the file must be kept. A later ring starts its tokens at the wall clock
 * of an arbitrary member, so the last token is kept for much longer than the allowed clock skew.
 */
export function votesObsoleteAtMs(name: string, bytes: Uint8Array): number | undefined {
  const state = decodeVoterState(bytes);
  if (state?.ring !== name || state.replicated !== undefined || state.formerVoterId === 0)
    return undefined;
  if (state.ticks.length > 0 || state.mayBeAwaited === true) return undefined;
  return state.floor / DRAWS_PER_MS + HOUR_MS;
}

/** Returns the name of the ring to which a vote file belongs. */
export function storedRingName(bytes: Uint8Array): string | undefined {
  return decodeVoterState(bytes)?.ring;
}

function encodeVoterState(state: VoterState): Uint8Array {
  const bytes = new Uint8Array(VOTER_STATE.sizeOf(state));
  VOTER_STATE.encodeInto(state, bytes, 0);
  return bytes;
}

/** Decodes a vote file. Returns `undefined` if the bytes are not a valid voter state. */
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

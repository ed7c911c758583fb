/**
 * Decides when a voter writes its vote file, and restores the state of a restarted process from
 * that file. At most one write is in flight. After a failed write, the voter discards its queued
 * messages and abstains until a write succeeds.
 * @module
 */
import { NEVER } from "../../../../core/kernel/index.ts";
import { extendLeaseBound, makePromise } from "../grants/follower-leases.ts";
import { keepTicks, restoreTicks } from "../grants/tick-memory.ts";
import { raiseTokenFloor, restoreTokenFloor } from "../grants/token-floor.ts";
import { noteRecordTime } from "../recovery/later-state.ts";
import { persist } from "../ring-state.ts";
import type { RingState, RingStep } from "../ring-state.ts";
import { discardState, restoreAcceptor } from "../consensus/acceptor.ts";
import { setElectionTimer } from "../consensus/campaign-state.ts";
import { becomeLeaderless } from "./roles.ts";
import { voterFileOf, decodeVoterState } from "../consensus/vote-file.ts";

/** Requests a write of the vote file if the state has changed and no write is in flight. */
export function saveVoter({ ring, now, notify }: RingStep): void {
  const { disk } = ring;
  if (disk.asked === disk.count || disk.saved < disk.asked) return;
  disk.asked = disk.count;
  disk.askedAt = now;
  notify({ type: "ringSave", count: disk.count, bytes: voterFileOf(ring) });
}

export function onSaved({ ring, now }: RingStep, count: number): void {
  const { disk } = ring;
  disk.saved = Math.max(disk.saved, Math.min(count, disk.asked));
  if (disk.saved === disk.asked) disk.askedAt = NEVER;
  if (!disk.isFailing) return;
  disk.isFailing = false;
  setElectionTimer(ring, now);
}

export function setKeepsState({ disk }: RingState, keepsState: boolean): void {
  disk.keepsState = keepsState;
}

/**
 * A vote that is not stored must not count, so the node abstains, and the other voters continue
 * without it.
 */
export function onSaveFailed(step: RingStep): void {
  const { ring } = step;
  if (ring.disk.isFailing) return;
  ring.disk.isFailing = true;
  ring.outbox.length = 0;
  becomeLeaderless(step);
  step.notify({ type: "ringChanged" });
}

/**
 * Restores a vote file that became readable only after the ring was opened. No write has succeeded
 * yet, so this process has sent no vote, and can still take over the earlier voter's identity.
 */
export function restoreLate(step: RingStep, bytes: Uint8Array): void {
  const { ring } = step;
  onSaveFailed(step);
  discardState(ring);
  restoreVoter(step, bytes);
  persist(ring);
  onSaved(step, ring.disk.asked);
}

/**
 * Restores the state of an earlier process. If that process used another policy, only its tokens
 * and ticks are restored.
 */
export function restoreVoter(step: RingStep, bytes: Uint8Array): void {
  const { ring } = step;
  const state = decodeVoterState(bytes);
  if (state?.ring !== ring.name) return;
  restoreTokenFloor(ring, state.floor);
  restoreTicks(step, state.ticks);
  if (state.rule !== String(ring.rule)) {
    raiseTokenFloor(ring, state.replicated?.lastToken ?? 0);
    keepTicks(step, state.replicated?.grants.filter(({ ttlMs }) => ttlMs > 0) ?? []);
    return;
  }
  restoreAcceptor(ring, state);
  noteRecordTime(ring, state.recordedAtMs);
  if (state.replicated === undefined) return;
  // Answers to heartbeats are not stored, so assume that this voter has just helped to grant a
  // lease, as in PaxosLease.
  extendLeaseBound(step);
  if (state.promisedTo !== undefined)
    makePromise(step, state.promisedTo, state.replicated.position.term);
}

/**
 * Voters that a recovery has written off can return with their disks, and still form a quorum of
 * their old view. They must not elect a leader while another member has the recovered state,
 * because that leader would take a later term and overwrite the recovered state. If the voters meet
 * no such member, they act, and report the loss when the recovered state reaches them.
 *
 * If there was no recovery, a member with a later term has only the first publication of that term,
 * so the same quorum can elect that member.
 * @see docs/protocols/recovery.md
 * @module
 */
import type { Instant } from "../../../../core/kernel/index.ts";
import { CHECKPOINTS_KEY } from "../consensus/checkpoints.ts";
import { isAhead, isOfLaterTerm } from "../replicated-state.ts";
import type { ReplicatedChange, StatePosition } from "../replicated-state.ts";
import { DRAWS_PER_MS, statePositionOf } from "../ring-state.ts";
import type { LaterStateFields, RingState, RingStep } from "../ring-state.ts";

/**
 * A recovery skips at least this many terms, because an earlier recovery may have used a clock that
 * was ahead.
 */
const SKIPPED_TERMS = 1024;

/**
 * Records the position of the replicated state that a member has reported. `NO_POSITION` means that
 * the member's state is lost.
 */
export function noteStateOf(ring: RingState, name: string, position: StatePosition): void {
  const state: LaterStateFields = ring;
  if (ring.disk.isUsed && isOfLaterTerm(position, statePositionOf(ring)))
    state.laterState = { name, position };
  else if (state.laterState?.name === name) state.laterState = undefined;
}

/**
 * Returns a member whose replicated state has a later term than this node's state, if one is known.
 */
export function laterStateHolder(ring: RingState): string | undefined {
  const { laterState } = ring;
  return laterState && isOfLaterTerm(laterState.position, statePositionOf(ring))
    ? laterState.name
    : undefined;
}

/**
 * Detects whether a recovered state replaces records of this node. Call it before the node applies
 * a change. The term of a recovery is its wall clock time, so a record that this node accepted
 * after that time is not in the recovered state.
 */
export function noteChange(step: RingStep, change: ReplicatedChange): void {
  const { ring, now, timing, notify } = step;
  if (change.baseId !== 0) {
    if (change.records.some(({ key, value }) => value !== undefined && key !== CHECKPOINTS_KEY))
      noteRecordTime(ring, Math.max(0, Math.floor(ring.wallOrigin + now)));
    return;
  }
  const { historyId, term } = change.position;
  const own = statePositionOf(ring);
  const isRecovered = term >= Math.max(own.term + SKIPPED_TERMS, historyId / DRAWS_PER_MS);
  // The margin covers clock skew, and the last records before the recovery.
  const hasActedSince = isRecovered && ring.recordedAtMs > term + timing.graceMs;
  const { origin } = change;
  const isPassedOver = origin && own.term < origin.term && isAhead(own, origin.position);
  if (historyId !== own.historyId || !(hasActedSince || isPassedOver)) return;
  abandonRecords(step);
  notify({ type: "ringMemoryLost", cause: "recoveredApart", names: [ring.role.leader ?? ""] });
}

/**
 * Reports the records of the replicated state. Call it before the other side of a split brain
 * replaces that state, because after a crash the latest records exist only there.
 */
export function abandonRecords({ ring, notify }: RingStep): void {
  const all = Array.from(ring.replicated?.records ?? [], ([key, value]) => ({ key, value }));
  const records = all.filter(({ key }) => key !== CHECKPOINTS_KEY);
  if (records.length > 0 && ring.committed === undefined)
    notify({ type: "recordsAbandoned", records });
}

export function noteRecordTime(state: LaterStateFields, wallMs: number): void {
  state.recordedAtMs = wallMs;
}

/**
 * Returns the lowest term for a recovery. The lost voters may have reached later terms, and their
 * disks may return. Terms grow more slowly than the wall clock in milliseconds, so the recovered
 * state is ahead of the lost voters' states.
 */
export function recoveryTerm(ring: RingState, at: Instant): number {
  return Math.max(Math.floor(ring.wallOrigin + at), statePositionOf(ring).term + SKIPPED_TERMS);
}

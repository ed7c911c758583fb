/**
 * Voters that a recovery has given up can return with their disks, and still be a quorum of their old view. They must not
 * elect a leader while another member has the recovered state: that leader would take a later term, and replace it.
 * If they meet no such member, they act, and report that when the recovered state reaches them.
 *
 * Without a recovery, such a member has only the first publication of its term, so the same quorum can elect that member.
 * @see docs/protocols/recovery.md
 * @module
 */
import type { Instant } from "../../../../core/kernel/index.ts";
import { CHECKPOINTS_KEY } from "../consensus/checkpoints.ts";
import { isAhead, isOfLaterTerm } from "../replicated-state.ts";
import type { ReplicatedChange, StatePosition } from "../replicated-state.ts";
import { DRAWS_PER_MS, statePositionOf } from "../ring-state.ts";
import type { LaterStateFields, RingState, RingStep } from "../ring-state.ts";

/** A recovery skips at least this many terms, because an earlier one may have had a clock that is ahead. */
const SKIPPED_TERMS = 1024;

/** A member has shown the position of its replicated state, or `NO_POSITION` if it is lost. */
export function noteStateOf(ring: RingState, name: string, position: StatePosition): void {
  const state: LaterStateFields = ring;
  if (ring.disk.isUsed && isOfLaterTerm(position, statePositionOf(ring)))
    state.laterState = { name, position };
  else if (state.laterState?.name === name) state.laterState = undefined;
}

/** A member whose replicated state is of a later term than this node's. */
export function laterStateHolder(ring: RingState): string | undefined {
  const { laterState } = ring;
  return laterState && isOfLaterTerm(laterState.position, statePositionOf(ring))
    ? laterState.name
    : undefined;
}

/**
 * Call this before the node applies a change. The term of a recovery is its time, so a record that
 * this node has accepted later than that is not in the recovered state.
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
  // The margin covers clocks that differ, and the last records before the recovery.
  const hasActedSince = isRecovered && ring.recordedAtMs > term + timing.graceMs;
  const { origin } = change;
  const isPassedOver = origin && own.term < origin.term && isAhead(own, origin.position);
  if (historyId !== own.historyId || !(hasActedSince || isPassedOver)) return;
  abandonRecords(step);
  notify({ type: "ringMemoryLost", cause: "recoveredApart", names: [ring.role.leader ?? ""] });
}

/** Call this before the other side of a split brain replaces the replicated state. After a crash, only the state has its latest records. */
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
 * The lowest term of a recovery. The lost voters may have reached later terms, and their disks may return.
 * Terms grow slower than the wall clock's milliseconds, so the recovered state is ahead of theirs.
 */
export function recoveryTerm(ring: RingState, at: Instant): number {
  return Math.max(Math.floor(ring.wallOrigin + at), statePositionOf(ring).term + SKIPPED_TERMS);
}

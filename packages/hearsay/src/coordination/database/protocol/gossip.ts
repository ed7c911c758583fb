/**
 * Merges committed rows into the tables, whether they come from the database or from the node that
 * wrote them. Gossip only reduces latency: polling finds every row that gossip misses.
 * @module
 */
import { later, MINUTE_MS, ROUND_TRIP_MS } from "../../../core/kernel/index.ts";
import type { DatabaseRow, PeerId } from "../../../core/kernel/index.ts";
import type { MapRowChange } from "../../../gossip/maps/protocol/index.ts";
import { sendBatches } from "./batches.ts";
import { databaseMs } from "./calls.ts";
import { hasOtherRows } from "./cluster-names.ts";
import { tracksKey } from "./partial.ts";
import { notify, workAt } from "./state.ts";
import type { DurableMap, OpenCall, Step } from "./state.ts";
import type { RowHead, Rows, SentRow } from "./wire.ts";

/** The minimum time for which tombstones are kept, regardless of `maps.forgetAfterMs`. */
export const MIN_KEEP_MS: number = MINUTE_MS;
/**
 * Gossip that is older than this is dropped. Its writer was paused, and the tombstone of a later
 * deletion of its key may already be gone.
 */
const GOSSIP_AGE_MS = MIN_KEEP_MS / 4;
/** How long `copies: "all"` waits for a replica. Maps that are not durable use the same timeout. */
const CONFIRM_MS = 3 * ROUND_TRIP_MS;

interface Changes {
  readonly map: DurableMap;
  readonly changes: MapRowChange[];
  readonly isLocal: boolean;
}

/** Merges the rows of a database response. The rows may belong to different maps. */
export function mergeAnswer(
  step: Step,
  call: OpenCall,
  rows: readonly DatabaseRow[],
  nowMs: number,
): void {
  const { state } = step;
  const isFresh = call.generation === state.generation;
  if (!isFresh && nowMs < state.restoredMs) return;
  const isUnpolled = call.purpose.type !== "poll" && call.purpose.type !== "load";
  let changed: Changes | undefined;
  for (const row of rows) {
    const map = state.maps.get(row.map);
    if (map === undefined) continue;
    const change = merge(step, map, row, isFresh, isUnpolled);
    if (change === undefined) continue;
    const isLocal = row.writer.startsWith(state.run);
    if (changed?.map === map && changed.isLocal === isLocal) changed.changes.push(change);
    else {
      if (changed !== undefined) reportChanges(step, changed);
      changed = { map, changes: [change], isLocal };
    }
  }
  if (changed !== undefined) reportChanges(step, changed);
}

export function onRows(step: Step, { map: name, nowMs, rows }: Rows): void {
  const { state } = step;
  const map = state.maps.get(name);
  // Without a cursor, the map's load has not started yet, and that load will return these rows.
  if (map === undefined || state.polling.cursor === undefined) return;
  if (nowMs < Math.max(state.restoredMs, databaseMs(step) - GOSSIP_AGE_MS)) {
    return step.effects.drop("staleRows");
  }
  const changes: MapRowChange[] = [];
  for (const row of rows) {
    const change = merge(step, map, row, false, true);
    if (change !== undefined) changes.push(change);
  }
  if (changes.length > 0) reportChanges(step, { map, changes, isLocal: false });
}

/**
 * Marks rows as seen by a poll. Such rows need no verification, because a restore that loses them
 * would also invalidate the cursor.
 */
export function notePolled({ state }: Step, heads: readonly RowHead[]): void {
  for (const { map: name, key, stamp } of heads) {
    const map = state.maps.get(name);
    if (map !== undefined && stamp >= map.table.stamp(key)) map.unpolled.delete(key);
  }
}

/** Reports keys that have expired, or that a reload has not found. */
export function reportRemoved(step: Step, map: DurableMap, keys: readonly string[]): void {
  const changes = keys.map((key) => ({ key, values: [] }));
  if (changes.length > 0) reportChanges(step, { map, changes, isLocal: false });
}

/** Waits until the other replicas have received everything that this node has sent them. */
export function confirm(step: Step, id: number, map: DurableMap): void {
  const { parts, state, now, effects } = step;
  sendBatches(step);
  const awaited = new Map<PeerId, string>();
  const unconfirmed = [...map.plain.values()];
  for (const peer of parts.directory.membersWith("durable", map.name)) {
    if (state.full.has(peer) || hasOtherRows(step, peer))
      unconfirmed.push(parts.peers.nameOf(peer));
    else awaited.set(peer, parts.peers.nameOf(peer));
  }
  state.confirmations.set(id, { awaited, unconfirmed, copies: 0 });
  state.timeouts.set(id, later(now, CONFIRM_MS));
  for (const peer of awaited.keys()) effects.flush(peer, id);
  if (awaited.size === 0) endConfirmation(step, id);
}

export function onConfirmed(step: Step, id: number, peer: PeerId): void {
  const confirmation = step.state.confirmations.get(id);
  if (confirmation?.awaited.delete(peer) !== true) return;
  confirmation.copies++;
  if (confirmation.awaited.size === 0) endConfirmation(step, id);
}

export function endConfirmation(step: Step, id: number): void {
  const { confirmations, timeouts } = step.state;
  const confirmation = confirmations.get(id);
  if (confirmation === undefined) return;
  confirmations.delete(id);
  timeouts.delete(id);
  const unconfirmed = [...confirmation.unconfirmed, ...confirmation.awaited.values()];
  notify(step, {
    type: "durableSettled",
    id,
    result: { copies: confirmation.copies, unconfirmed },
  });
}

/**
 * Merges one row, and returns the change if watchers must be notified. `isUnpolled` is true if the
 * row did not come from a poll or a load.
 */
function merge(
  step: Step,
  map: DurableMap,
  row: SentRow,
  isFresh: boolean,
  isUnpolled: boolean,
): MapRowChange | undefined {
  const { key, stamp, value, expiresAt } = row;
  if (!tracksKey(map, key)) return undefined;
  const { table, unpolled, recent } = map;
  const nowMs = databaseMs(step);
  // Partial maps are skipped, because a row that is new to a partial table may have been polled
  // long ago.
  if (isUnpolled && recent === undefined && stamp > table.stamp(key)) unpolled.set(key, step.now);
  if (!table.merge(row, step.state.generation, isFresh, nowMs)) return undefined;
  if (value === undefined || (expiresAt ?? Infinity) <= nowMs) return { key, values: [] };
  if (expiresAt !== undefined) workAt(step, step.now + Math.ceil(expiresAt - nowMs));
  return { key, values: [value] };
}

/** Reports changes to the watchers, and to the map's migration if one is in progress. */
function reportChanges(step: Step, { map, changes, isLocal }: Changes): void {
  notify(step, { type: "durableChanged", map: map.name, changes, isLocal });
  if (map.migration?.phase !== "comparing") return;
  for (const { key } of changes) map.migration[isLocal ? "changed" : "delayed"].add(key);
  if (isLocal) workAt(step, step.now);
}

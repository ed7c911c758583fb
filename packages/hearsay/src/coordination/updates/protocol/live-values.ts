/**
 * Selects the values on which the leader bases its decisions. Two kinds of stored values are
 * ignored:
 *
 * - An expired value, which the store deletes only when its timer has run.
 * - For `take`, a value of another epoch, because a lost update may have taken it (`epochs.ts`).
 * @module
 */
import { isBytes } from "../../../core/kernel/index.ts";
import type { Row, Sibling } from "../../../gossip/crdt/index.ts";
import type { MapStore } from "../../../gossip/maps/protocol/index.ts";
import type { AskedUpdate } from "./compare-and-swap.ts";
import { mayTake, reportRefusedTake } from "./epochs.ts";
import type { MapStep } from "./map-state.ts";

/** Returns the live values of the requested key, latest first. */
export function liveValues(
  step: MapStep,
  store: MapStore,
  asked: AskedUpdate,
  wallMs: number,
): readonly Uint8Array[] {
  const rows = store.map.rowsAt(asked.key);
  const isTake = "before" in asked && asked.isTake === true;
  const isLasting = rows.every(({ expires }) => expires === undefined);
  // `store.values` would copy a value that is about to be replaced into the cache of reads.
  const values = isLasting ? store.kind.values(store.map, asked.key) : store.values(asked.key);
  if (!isTake && isLasting) return values;
  const nowMs = step.parts.maps.clusterMs(wallMs, step.now);
  const unexpired = rows.filter(({ expires = Infinity }) => expires > nowMs);
  const live = unexpired.filter((row) => !isTake || mayTake(step.ring.replicated?.epoch, row));
  if (live.length === rows.length) return values;
  if (live.length < unexpired.length && values.length > 0) reportRefusedTake(step);
  return values.filter((value) => live.some((row) => hasValue(row, value)));
}

/**
 * Returns the time to live of an update's result at the cluster time `nowMs`. An addition without
 * `ttlMs` keeps the expiry of the key's live `rows`, as `INCR` does in Redis.
 */
export function ttlOf(
  asked: AskedUpdate,
  rows: readonly Row<unknown>[],
  nowMs: number,
): number | undefined {
  if (asked.ttlMs !== undefined || !("amount" in asked)) return asked.ttlMs;
  const leftMs = Math.max(
    0,
    ...rows.filter(isValue).map(({ expires = Infinity }) => expires - Math.floor(nowMs)),
  );
  return leftMs > 0 && leftMs < Infinity ? leftMs : undefined;
}

function isValue({ value }: Row<unknown>): boolean {
  return isBytes(value) || (value as Sibling<Uint8Array> | undefined)?.value !== undefined;
}

/**
 * This assumes an observed-remove map, because no other kind of map has both live and expired rows
 * under one key.
 */
function hasValue(row: Row<unknown>, value: Uint8Array): boolean {
  const own = (row.value as Sibling<Uint8Array> | undefined)?.value;
  return own?.length === value.length && own.every((byte, i) => byte === value[i]);
}

/**
 * The values on which the leader decides. A store deletes an expired value only at its next periodic check, up to a second late,
 * and an update must not act on such a value: it may be a token whose time is over.
 * @module
 */
import type { Instant } from "../../../core/kernel/index.ts";
import type { Row, Sibling } from "../crdt/index.ts";
import type { MapStore } from "../replication/index.ts";

/** The values of a key that have not expired, the latest first. */
export function liveValues(
  store: MapStore,
  key: string,
  wallMs: number,
  now: Instant,
): readonly Uint8Array[] {
  const values = store.values(key);
  const rows = store.map.rowsAt(key);
  if (rows.every(({ expires }) => expires === undefined)) return values;
  const nowMs = store.clusterMsAt(wallMs, now);
  const live = rows.filter(({ expires = Infinity }) => expires > nowMs);
  if (live.length === rows.length) return values;
  return values.filter((value) => live.some((row) => hasValue(row, value)));
}

/** Only an observed-remove map has live and expired rows under one key. */
function hasValue(row: Row<unknown>, value: Uint8Array): boolean {
  const own = (row.value as Sibling<Uint8Array> | undefined)?.value;
  return own?.length === value.length && own.every((byte, i) => byte === value[i]);
}

/**
 * A _partial_ map is read from the database on each use, so a node does not load it. Its table
 * holds only the rows that this node has recently read or written, so that the next update of those
 * keys needs no read. During a migration, the table is complete.
 * @module
 */
import { SECOND_MS } from "../../../core/kernel/index.ts";
import type { DatabaseRow, RowAnswer, RowKey } from "../../../core/kernel/index.ts";
import { callDatabase } from "./calls.ts";
import { newLoad, notify } from "./state.ts";
import type { DurableMap, Step } from "./state.ts";
import { DurableTable } from "./table.ts";

/**
 * This is longer than most HTTP requests, which read their session at the start and save it at the
 * end.
 */
const RECENT_MS = 10 * SECOND_MS;
/**
 * The maximum size, in bytes, of recently used sessions that a durable session store keeps. Beyond
 * the limit, the least recently used rows are dropped.
 */
const MAX_RECENT_BYTES = 4 << 20;
const SCANNED_ROWS = 250;

/** Whether the table keeps track of changes to this key. */
export function tracksKey({ recent }: DurableMap, key: string): boolean {
  return recent === undefined || recent.has(key);
}

export function noteUsedKey({ state, now }: Step, { map, key }: RowKey): void {
  const recent = state.maps.get(map)?.recent;
  recent?.delete(key);
  recent?.set(key, now);
}

/**
 * Evicts rows that are no longer recent or that exceed the size limit. This runs at least once a
 * second.
 */
export function dropUnusedRows({ now }: Step, { recent, table }: DurableMap): void {
  if (recent === undefined) return;
  for (const [key, usedAt] of recent) {
    if (now - usedAt < RECENT_MS && table.bytes <= MAX_RECENT_BYTES) return;
    recent.delete(key);
    table.drop(key);
  }
}

/**
 * Empties the table of a partial map, and sets whether the table receives all rows or only recently
 * used rows.
 */
export function resetTable({ state }: Step, map: DurableMap, rows: "all" | "recent"): void {
  map.table = new DurableTable();
  map.recent = rows === "recent" ? new Map() : undefined;
  map.load = rows === "all" ? newLoad() : undefined;
  map.unpolled.clear();
  state.missing.delete(map.name);
}

/** Reads one page of a map for the application, without keeping its rows. */
export function scanRows(step: Step, id: number, map: string, after: string | undefined): void {
  callDatabase(step, { method: "load", map, after, limit: SCANNED_ROWS }, { type: "scan", id });
}

export function onScanned(step: Step, id: number, { items, nowMs }: RowAnswer<DatabaseRow>): void {
  const entries: [string, Uint8Array][] = [];
  for (const { key, value, expiresAt = Infinity } of items) {
    if (value !== undefined && expiresAt > nowMs) entries.push([key, value]);
  }
  const next = items.length < SCANNED_ROWS ? undefined : items.at(-1)?.key;
  notify(step, { type: "durableSettled", id, result: { page: { entries, next } } });
}

/**
 * Destroys the contents of a map or set, including the writes that the destroying node has not seen.
 *
 *     ── deleted wherever they appear ──┬── the name's next use ──▶ stamps
 *                                     marker
 *
 * The _marker_ is an ordinary tombstone, so it is replicated and saved like any other, but it is
 * never garbage-collected early. Its writer's name distinguishes it from an application's deletion
 * of the same key.
 * @see docs/protocols/maps.md#destruction
 * @module
 */
import { DotSet, stampOf } from "../../crdt/index.ts";
import type { Delta, LWWMap, ORMap, Row } from "../../crdt/index.ts";

/** How a kind of store creates its marker, and obeys the markers of other replicas. */
export interface Destruction<C> {
  /** The key of the marker. */
  readonly key: string;
  /** Writes the marker, and returns its delta and the keys of the other rows that have changed. */
  mark(map: C, nowMs: number): { delta: Delta<unknown>; changed: readonly string[] };
  /**
   * Deletes the destroyed rows after a merge that has changed these keys. Returns the keys to report
   * to watchers, which is the same array if the marker has no effect.
   */
  sweep(map: C, changed: readonly string[], nowMs: number): readonly string[];
}

type KeyedMap = LWWMap<unknown> | ORMap<unknown>;

/** One byte fits every limit on keys, and a database can store this character. */
const MARKER_KEY = "\u007F";
/** No replica id starts with this character. */
const MARKER_WRITER = "!";

export function isMarker({ key, replica }: Row<unknown>): boolean {
  return key === MARKER_KEY && replica.startsWith(MARKER_WRITER);
}

/** Returns the markers of a map or set. Only concurrent calls of `destroy` leave several. */
export function markersOf(map: { rowsAt(key: string): readonly Row<unknown>[] }): Row<unknown>[] {
  return map.rowsAt(MARKER_KEY).filter(isMarker);
}

/** @param liveKeys returns the keys that have a value */
export function keyDestruction<C>(
  liveKeys: (map: C) => Iterable<string>,
  hasValue: (row: Row<unknown>) => boolean,
): Destruction<C> {
  const sweep = (store: C, changed: readonly string[], nowMs: number): readonly string[] => {
    const map = store as KeyedMap;
    const before = map.tombstones === 0 ? 0 : destroyedBefore(markersOf(map));
    if (before === 0) return changed;
    const keys = new Set(changed);
    for (const key of keys.has(MARKER_KEY) ? [...liveKeys(store)] : changed) {
      for (const row of map.rowsAt(key)) {
        if (row.order >= before || !hasValue(row)) continue;
        map.deleteAgain(row as Row<never>, nowMs);
        keys.add(key);
      }
    }
    if (!map.has(MARKER_KEY)) keys.delete(MARKER_KEY);
    return [...keys];
  };
  return {
    key: MARKER_KEY,
    sweep,
    mark(store, nowMs) {
      const map = store as KeyedMap;
      const { writer } = map;
      map.writer = MARKER_WRITER + map.replica.slice(1);
      const rows = [map.draft(MARKER_KEY, undefined, nowMs) as Row<never>];
      map.writer = writer;
      map.mergeRows(rows, nowMs);
      const delta = { context: DotSet.of(rows).toRuns(), rows, floor: 0 };
      return { delta, changed: sweep(store, [MARKER_KEY], nowMs) };
    },
  };
}

/**
 * Returns the stamp of the latest marker, or 0. A marker from the future counts from its arrival,
 * because it would otherwise delete new writes until the clocks had caught up.
 */
function destroyedBefore(markers: readonly Row<unknown>[]): number {
  let before = 0;
  for (const { order, arrived } of markers) {
    before = Math.max(before, arrived === undefined ? order : Math.min(order, stampOf(arrived)));
  }
  return before;
}

/**
 * Encodes and decodes the snapshot of a map. The bytes are the same in a file, in an application's
 * own snapshot store and in the simulator.
 * @see gossip/crdt/snapshot-records.ts for the format
 * @module
 */
import { measuredBytes } from "../../../core/codec/index.ts";
import type { Crc32 } from "../../../core/codec/index.ts";
import {
  basePieces,
  indexSnapshot,
  readSnapshot,
  segmentPieces,
  stampOf,
} from "../../crdt/index.ts";
import type { Row, Snapshot, SnapshotForm, SnapshotIndex } from "../../crdt/index.ts";
import type { MapStore } from "./map-store.ts";

/** The rows of a map with at most this many keys are captured atomically. */
const CAPTURED_KEYS = 1024;

/**
 * Encodes a snapshot incrementally. A large map may change during the iteration; the snapshot then
 * has, for each key, the rows from the time of the call or newer rows. Pass `crc32` to use a faster
 * implementation than the one in JavaScript.
 */
export function writeMapSnapshot(
  store: MapStore,
  writtenAtMs: number,
  crc32?: Crc32,
): Iterable<Uint8Array> {
  // The rows of a counter depend on each other and must be captured atomically. A counter passes
  // this check because its `size` is 0.
  const rows =
    store.size <= CAPTURED_KEYS && store.map.tombstones <= CAPTURED_KEYS
      ? [...rowsOf(store)]
      : rowsOf(store);
  return basePieces(rows, seenBy(store), { of: store.name, writtenAtMs }, formOf(store, crc32));
}

/**
 * Encodes a segment that brings a snapshot up to date, if only these keys have changed since the
 * snapshot was written. Do not use it for counters.
 */
export function writeMapSegment(
  store: MapStore,
  keys: Iterable<string>,
  crc32?: Crc32,
): Iterable<Uint8Array> {
  return segmentPieces(keys, (key) => store.map.rowsAt(key), seenBy(store), formOf(store, crc32));
}

/**
 * Reads the intact part of a snapshot of this map. `keeps` is called for each row, and decides
 * whether the row stays in memory.
 * @throws DecodeError `unsupported` for a format that is newer than this program
 */
export function readMapSnapshot(
  store: MapStore,
  bytes: Uint8Array,
  crc32?: Crc32,
  keeps?: SnapshotForm<unknown>["keeps"],
): Snapshot<unknown> {
  return readSnapshot(bytes, { ...formOf(store, crc32), keeps });
}

/**
 * Works like `readMapSnapshot`, but yields after each step and leaves the rows encoded. `keeps` may
 * use a row only to estimate its size.
 */
export function indexMapSnapshot(
  store: MapStore,
  bytes: Uint8Array,
  crc32: Crc32 | undefined,
  keeps: SnapshotForm<unknown>["keeps"],
): Generator<void, SnapshotIndex> {
  const value = store.kind.label === "last-writer-wins" ? measuredBytes : store.kind.value;
  return indexSnapshot<unknown>(bytes, { ...formOf(store, crc32), value, keeps });
}

function* rowsOf({ map }: MapStore): Iterable<Row<unknown>> {
  const keys = map.scan();
  for (let next = keys.next(); next.done !== true; next = keys.next()) yield* next.value;
}

/**
 * In a cache, the floor also covers the tombstones that earlier replicas have garbage-collected.
 */
function seenBy(store: MapStore): Parameters<typeof basePieces>[1] {
  const { map, budget, forgetting, unjudged } = store;
  const inherited = budget.cacheBytes === undefined ? 0 : stampOf(forgetting.earlyHorizonMs - 1);
  // This form of the context lists the oldest writer first, which a full record drops first.
  const context = unjudged.contextWithin(Infinity);
  return { context, floor: Math.max(map.forgottenOrder, Math.floor(inherited)) };
}

function formOf({ kind, map }: MapStore, crc32: Crc32 | undefined): SnapshotForm<unknown> {
  return { value: kind.value, limits: map.limits, crc32 };
}

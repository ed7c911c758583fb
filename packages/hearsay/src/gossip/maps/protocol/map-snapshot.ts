/**
 * A map as a snapshot: the same bytes in a file, in a store of the user's and in the simulator.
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

/** A map with at most this many keys is captured at once. */
const CAPTURED_KEYS = 1024;

/**
 * The bytes of a snapshot, made piece by piece. A large map may change meanwhile: each key then has its rows from the time of the call, or
 * newer rows. `crc32` may be a faster one than that in JavaScript.
 */
export function writeMapSnapshot(
  store: MapStore,
  writtenAtMs: number,
  crc32?: Crc32,
): Iterable<Uint8Array> {
  // The rows of a counter depend on each other, and its size is 0.
  const rows =
    store.size <= CAPTURED_KEYS && store.map.tombstones <= CAPTURED_KEYS
      ? [...rowsOf(store)]
      : rowsOf(store);
  return basePieces(rows, seenBy(store), { of: store.name, writtenAtMs }, formOf(store, crc32));
}

/** The bytes that bring a snapshot up to date, if only these keys have changed since it was written. Not for counters. */
export function writeMapSegment(
  store: MapStore,
  keys: Iterable<string>,
  crc32?: Crc32,
): Iterable<Uint8Array> {
  return segmentPieces(keys, (key) => store.map.rowsAt(key), seenBy(store), formOf(store, crc32));
}

/**
 * The intact part of a snapshot of this map. `keeps` sees each row, and decides whether it stays in memory.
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

/** Like `readMapSnapshot`, but it yields after each step, and leaves the rows encoded. `keeps` may only weigh a row. */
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

/** The floor of a cache also covers the deletions that its predecessors have forgotten. */
function seenBy({ map, room, forgetting }: MapStore): Parameters<typeof basePieces>[1] {
  const inherited = room.cacheBytes === undefined ? 0 : stampOf(forgetting.earlyHorizonMs - 1);
  return { context: map.context(), floor: Math.max(map.forgottenOrder, Math.floor(inherited)) };
}

function formOf({ kind, map }: MapStore, crc32: Crc32 | undefined): SnapshotForm<unknown> {
  return { value: kind.value, limits: map.limits, crc32 };
}

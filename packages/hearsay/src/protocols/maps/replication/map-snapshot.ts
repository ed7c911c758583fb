/**
 * A map as a snapshot: the same bytes in a file, in a store of the user's and in the simulator.
 * @see protocols/maps/crdt/snapshot.ts for the format
 * @module
 */
import type { Crc32 } from "../../../core/codec/index.ts";
import { DotSet, readSnapshot, snapshotPieces } from "../crdt/index.ts";
import type { Snapshot, SnapshotForm } from "../crdt/index.ts";
import type { MapStore } from "./map-store.ts";

/** The bytes of a snapshot, made piece by piece. `crc32` may be a faster one than that in JavaScript. */
export function writeMapSnapshot(
  store: MapStore,
  writtenAtMs: number,
  crc32?: Crc32,
): Iterable<Uint8Array> {
  return snapshotPieces(store.map.save(), { of: store.name, writtenAtMs }, formOf(store, crc32));
}

/**
 * What a snapshot has of this map, as far as it is whole. `keeps` sees each row, and decides whether it stays in memory.
 * @throws DecodeError `unsupported` for a format that is newer than this program
 */
export function readMapSnapshot(
  store: MapStore,
  bytes: Uint8Array,
  crc32?: Crc32,
  keeps?: SnapshotForm<unknown>["keeps"],
): Snapshot<unknown> {
  const snapshot = readSnapshot(bytes, { ...formOf(store, crc32), keeps });
  if (snapshot.damage === undefined) return snapshot;
  // Rows that it has lost must not count as seen: the node would take them for deleted.
  const { rows, floor } = snapshot.saved;
  return { ...snapshot, saved: { context: DotSet.of(rows).toRuns(), rows, floor } };
}

function formOf({ kind, map }: MapStore, crc32: Crc32 | undefined): SnapshotForm<unknown> {
  return { value: kind.value, limits: map.limits, crc32 };
}

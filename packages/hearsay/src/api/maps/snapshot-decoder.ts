/**
 * Decodes the snapshots of a node's maps, if there is room for their rows. A snapshot is taken whole or not at all: the next one
 * would replace it, and lack the rows that were left out.
 * @module
 */
import type { Crc32 } from "../../core/codec/index.ts";
import type { Snapshot } from "../../protocols/maps/crdt/index.ts";
import { readMapSnapshot } from "../../protocols/maps/replication/index.ts";
import type { MapStore, Shortage } from "../../protocols/maps/replication/index.ts";

/** The rows of a snapshot would take more memory than the node has for them. */
export class NoRoomError extends Error {
  constructor({ option, limit }: Shortage, bytes: number) {
    super(
      `expected at most twice ${option} (${limit} bytes) with what is in memory already, got rows of ${bytes} bytes. Start the node with a higher ${option} or a larger heap, or remove the snapshot`,
    );
  }
}

export class SnapshotDecoder {
  readonly #crc32: Crc32 | undefined;
  /** Bytes of rows that are decoded, and not with their store yet. */
  readonly #decoded = new Map<MapStore, number>();
  /** Snapshots that were too large. A node tries them again and again, and need not decode them for that. */
  readonly #refused = new WeakMap<MapStore, { readonly length: number; readonly weight: number }>();

  constructor(crc32: Crc32 | undefined) {
    this.#crc32 = crc32;
  }

  /** @throws NoRoomError, and DecodeError for a format that is newer than this program */
  decode(store: MapStore, bytes: Uint8Array): Snapshot<unknown> {
    const { room } = store;
    const own = this.#decoded.get(store) ?? 0;
    let others = -own;
    for (const weight of this.#decoded.values()) others += weight;
    const check = (weight: number): void => {
      const shortage = room.shortageFor(own + weight, others);
      if (shortage === undefined) return;
      this.#refused.set(store, { length: bytes.length, weight });
      throw new NoRoomError(shortage, weight);
    };
    const refused = this.#refused.get(store);
    if (refused?.length === bytes.length) check(refused.weight);
    let weight = 0;
    const snapshot = readMapSnapshot(store, bytes, this.#crc32, (row) => {
      weight += room.weightOf(row);
      return room.shortageFor(own + weight, others) === undefined;
    });
    if (weight > 0) check(weight);
    this.#decoded.set(store, own + weight);
    return snapshot;
  }

  /** The store gets the decoded rows now, and counts them itself. */
  release(store: MapStore): void {
    this.#decoded.delete(store);
  }
}

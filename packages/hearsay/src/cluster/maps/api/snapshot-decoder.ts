/**
 * Checks the snapshots of a node's maps in steps, and accepts them if there is room for their rows. A snapshot is taken whole or not at all: the next one
 * would replace it, and lack the rows that were left out.
 * @module
 */
import type { Crc32 } from "../../../core/codec/index.ts";
import type { SnapshotIndex } from "../../../gossip/crdt/index.ts";
import { indexMapSnapshot } from "../../../gossip/maps/protocol/index.ts";
import type { MapStore, Shortage } from "../../../gossip/maps/protocol/index.ts";
import { WorkSlices } from "./work-slices.ts";

/** A snapshot, and the memory that its rows will take. */
export interface DecodedSnapshot extends SnapshotIndex {
  readonly weight: number;
}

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
  /** All snapshots share one step in each event-loop iteration. */
  readonly #slices: WorkSlices;
  /** Bytes of rows that are decoded, and not with their store yet. */
  readonly #decoded = new Map<MapStore, number>();
  /** Snapshots that were too large. A node tries them again and again, and need not decode them for that. */
  readonly #refused = new WeakMap<MapStore, { readonly length: number; readonly weight: number }>();

  constructor(crc32: Crc32 | undefined, nextTurn: (callback: () => void) => void) {
    this.#crc32 = crc32;
    this.#slices = new WorkSlices(nextTurn);
  }

  /** @throws NoRoomError, and DecodeError for a format that is newer than this program */
  async decode(store: MapStore, bytes: Uint8Array): Promise<DecodedSnapshot> {
    const refused = this.#refused.get(store);
    if (refused?.length === bytes.length) this.#checkRoom(store, bytes, refused.weight);
    let weight = 0;
    const steps = indexMapSnapshot(store, bytes, this.#crc32, (row) => {
      weight += store.room.weightOf(row);
      return true;
    });
    let step = steps.next();
    while (step.done !== true) {
      await this.#nextSlice();
      step = steps.next();
      // The store's first work on a large snapshot needs a slice of its own.
      if (step.done === true) await this.#nextSlice();
    }
    if (weight > 0) this.#checkRoom(store, bytes, weight);
    this.#decoded.set(store, (this.#decoded.get(store) ?? 0) + weight);
    return { ...step.value, weight };
  }

  #nextSlice(): Promise<void> {
    return new Promise((resolve) => this.#slices.add(1, resolve));
  }

  /** @throws NoRoomError */
  #checkRoom(store: MapStore, { length }: Uint8Array, weight: number): void {
    const own = this.#decoded.get(store) ?? 0;
    let others = -own;
    for (const decoded of this.#decoded.values()) others += decoded;
    const shortage = store.room.shortageFor(own + weight, others);
    if (shortage === undefined) return;
    this.#refused.set(store, { length, weight });
    throw new NoRoomError(shortage, weight);
  }

  /** The store gets the decoded rows now, and counts them itself. */
  release(store: MapStore): void {
    this.#decoded.delete(store);
  }
}

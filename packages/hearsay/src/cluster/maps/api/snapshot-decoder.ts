/**
 * Validates the snapshots of a node's maps incrementally, and accepts a snapshot if there is
 * capacity for its rows. A snapshot is loaded completely or not at all, because the next snapshot
 * would replace it and lack the rows that were left out.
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

/** Thrown if the rows of a snapshot would need more memory than the node has available for them. */
export class NoCapacityError extends Error {
  constructor({ option, limit }: Shortage, bytes: number) {
    super(
      `expected at most twice ${option} (${limit} bytes) with what is in memory already, got rows of ${bytes} bytes. Start the node with a higher ${option} or a larger heap, or remove the snapshot`,
    );
  }
}

export class SnapshotDecoder {
  readonly #crc32: Crc32 | undefined;
  /** All snapshots together get one decoding step per event-loop iteration. */
  readonly #slices: WorkSlices;
  /**
   * For each store, the size in bytes of the rows that are decoded but not yet passed to the store.
   */
  readonly #decoded = new Map<MapStore, number>();
  /**
   * The snapshots that were too large. The node retries them repeatedly, and the recorded size
   * saves it from decoding them again.
   */
  readonly #refused = new WeakMap<MapStore, { readonly length: number; readonly weight: number }>();

  constructor(crc32: Crc32 | undefined, nextTurn: (callback: () => void) => void) {
    this.#crc32 = crc32;
    this.#slices = new WorkSlices(nextTurn);
  }

  /**
   * @throws NoCapacityError if the rows do not fit, or DecodeError if the format is newer than this
   *   version supports
   */
  async decode(store: MapStore, bytes: Uint8Array): Promise<DecodedSnapshot> {
    const refused = this.#refused.get(store);
    if (refused?.length === bytes.length) this.#checkCapacity(store, bytes, refused.weight);
    let weight = 0;
    const steps = indexMapSnapshot(store, bytes, this.#crc32, (row) => {
      weight += store.budget.weightOf(row);
      return true;
    });
    let step = steps.next();
    while (step.done !== true) {
      await this.#nextSlice();
      step = steps.next();
      // Yield once more, because the store's initial work on a large snapshot needs a slice of its
      // own.
      if (step.done === true) await this.#nextSlice();
    }
    if (weight > 0) this.#checkCapacity(store, bytes, weight);
    this.#decoded.set(store, (this.#decoded.get(store) ?? 0) + weight);
    return { ...step.value, weight };
  }

  #nextSlice(): Promise<void> {
    return new Promise((resolve) => this.#slices.add(1, resolve));
  }

  /** @throws NoCapacityError */
  #checkCapacity(store: MapStore, { length }: Uint8Array, weight: number): void {
    const own = this.#decoded.get(store) ?? 0;
    let others = -own;
    for (const decoded of this.#decoded.values()) others += decoded;
    const shortage = store.budget.shortageFor(own + weight, others);
    if (shortage === undefined) return;
    this.#refused.set(store, { length, weight });
    throw new NoCapacityError(shortage, weight);
  }

  /**
   * Stops counting a store's decoded rows. The store is about to receive them, and then counts them
   * itself.
   */
  release(store: MapStore): void {
    this.#decoded.delete(store);
  }
}

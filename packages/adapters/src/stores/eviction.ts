/**
 * Evicts rows to keep a store within its size limit.
 *
 *     0 ──────────── maxBytes ──────────────────────────────── 1.25 × maxBytes ────────────
 *                      │ the first replica by name evicts;       │ each instance evicts
 *                      │ if it does not, the others do in turn   │ after its own writes
 *
 * If every instance evicted independently, each would send a deletion for the same row. If two
 * instances do evict concurrently, they choose the same rows, so no more rows are evicted than
 * necessary. An eviction is a deletion in the map, so it also supersedes all older values of its
 * key.
 * @module
 */
import type { Platform } from "../node/platform.ts";
import { isSameWrite } from "./rows.ts";
import type { Weighed, WriteOrder } from "./write-order.ts";

export interface EvictionDependencies {
  readonly platform: Platform;
  /** Returns the number of replicas whose names sort before this replica's name. */
  rank(): number;
  /** Deletes a row from the map, and synchronously from the write order. */
  evict(row: Weighed): void;
}

/**
 * Beyond this multiple of `maxBytes`, a writer evicts immediately. The margin absorbs the writes of
 * one round trip.
 */
const OVERSHOOT = 1.25;
/**
 * How long an instance waits for each replica that ranks before it, because that replica may hang,
 * or may be an agent that only keeps a copy. The time covers many round trips in a LAN.
 */
const STAGGER_MS = 200;

export class Eviction {
  readonly #order: WriteOrder;
  readonly #maxBytes: number;
  readonly #dependencies: EvictionDependencies;
  #cancelTimer: (() => void) | undefined;
  #isDue = false;
  #isClosed = false;

  constructor(order: WriteOrder, maxBytes: number, dependencies: EvictionDependencies) {
    this.#order = order;
    this.#maxBytes = maxBytes;
    this.#dependencies = dependencies;
  }

  /** Called after this instance has written a row. */
  written(): void {
    this.#evictTo(this.#maxBytes * OVERSHOOT);
  }

  /**
   * Called when the store has grown. The size check is deferred, because the same message may also
   * contain deletions.
   */
  grown(): void {
    if (this.#isDue || this.#order.bytes <= this.#maxBytes) return;
    this.#isDue = true;
    void Promise.resolve().then(() => {
      this.#isDue = false;
      this.#check();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
  }

  #check(): void {
    if (this.#isClosed || this.#order.bytes <= this.#maxBytes) return;
    const rank = this.#dependencies.rank();
    if (rank === 0) return this.#evictTo(this.#maxBytes);
    if (this.#cancelTimer !== undefined) return;
    const oldest = this.#order.oldest();
    this.#cancelTimer = this.#dependencies.platform.setTimeout(() => {
      this.#cancelTimer = undefined;
      if (this.#order.oldest() === oldest) this.#evictTo(this.#maxBytes);
      else this.#check();
    }, rank * STAGGER_MS);
  }

  #evictTo(bytes: number): void {
    if (this.#order.bytes <= bytes) return;
    let last: Weighed | undefined;
    for (let row = this.#order.oldest(); row !== undefined; row = this.#order.oldest()) {
      // The pieces of one value are evicted together.
      if (this.#order.bytes <= bytes && !isSameWrite(row, last)) return;
      this.#dependencies.evict(row);
      last = row;
    }
  }
}

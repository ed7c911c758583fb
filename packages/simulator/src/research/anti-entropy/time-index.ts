/**
 * An inverted index by timestamp, which keeps slots sorted by their times. Peel back and
 * recent-update lists read the index from its end.
 *
 *     chunks   │ 3 8 1 │ 4 9 │ 2 7 5 … │
 *
 * The newest slot is appended, and any other slot is inserted into a single chunk.
 * @see Demers et al. 1987, section 1.3
 * @module
 */
import { stateClass } from "../../../../hearsay/src/core/kernel/index.ts";

/**
 * The number of slots in a chunk. A full chunk is split in half, so an insertion moves at most 2
 * KiB.
 */
const CHUNK = 512;

class Chunk {
  static {
    stateClass("TimeIndexChunk", this);
  }

  slots: Uint32Array = new Uint32Array(16);
  length = 0;

  insert(index: number, slot: number): void {
    if (this.length === this.slots.length) {
      const larger = new Uint32Array(Math.min(CHUNK, 2 * this.length));
      larger.set(this.slots);
      this.slots = larger;
    }
    this.slots.copyWithin(index + 1, index, this.length);
    this.slots[index] = slot;
    this.length++;
  }

  remove(index: number): void {
    this.slots.copyWithin(index, index + 1, this.length);
    this.length--;
  }

  /** Moves the upper half of the slots into a new chunk, and returns that chunk. */
  halve(): Chunk {
    const upper = new Chunk();
    const kept = this.length >> 1;
    upper.slots = new Uint32Array(CHUNK);
    upper.slots.set(this.slots.subarray(kept, this.length));
    upper.length = this.length - kept;
    this.length = kept;
    return upper;
  }
}

export class TimeIndex {
  /** Returns the time of a slot. The time must not change while the slot is in the index. */
  readonly #timeOf: (slot: number) => number;
  private readonly chunks: Chunk[] = [];

  constructor(timeOf: (slot: number) => number) {
    this.#timeOf = timeOf;
  }

  add(slot: number): void {
    const last = this.chunks.at(-1);
    if (last === undefined || (last.length === CHUNK && this.#isAfter(slot, last))) {
      // Most slots arrive in time order, so start a new chunk instead of splitting the full chunk.
      const chunk = new Chunk();
      chunk.insert(0, slot);
      this.chunks.push(chunk);
      return;
    }
    const at = this.#chunkOf(slot);
    const chunk = this.chunks[at] as Chunk;
    if (chunk.length === CHUNK) {
      this.chunks.splice(at + 1, 0, chunk.halve());
      return this.add(slot);
    }
    chunk.insert(this.#indexIn(chunk, slot), slot);
  }

  delete(slot: number): void {
    const at = this.#chunkOf(slot);
    const chunk = this.chunks[at] as Chunk;
    chunk.remove(this.#indexIn(chunk, slot));
    if (chunk.length === 0) this.chunks.splice(at, 1);
  }

  /** Iterates over the entries older than `before`, newest first. */
  *newest(before: number): IterableIterator<number> {
    for (let at = this.chunks.length - 1; at >= 0; at--) {
      const chunk = this.chunks[at] as Chunk;
      if (this.#timeOf(chunk.slots[0] as number) >= before) continue;
      for (let i = chunk.length - 1; i >= 0; i--) {
        const slot = chunk.slots[i] as number;
        if (this.#timeOf(slot) < before) yield slot;
      }
    }
  }

  /** Iterates over the entries newer than `after`, oldest first. */
  *oldest(after: number): IterableIterator<number> {
    for (const chunk of this.chunks) {
      if (this.#timeOf(chunk.slots[chunk.length - 1] as number) <= after) continue;
      for (let i = 0; i < chunk.length; i++) {
        const slot = chunk.slots[i] as number;
        if (this.#timeOf(slot) > after) yield slot;
      }
    }
  }

  #isBefore(a: number, b: number): boolean {
    const [first, second] = [this.#timeOf(a), this.#timeOf(b)];
    return first === second ? a < b : first < second;
  }

  #isAfter(slot: number, chunk: Chunk): boolean {
    return this.#isBefore(chunk.slots[chunk.length - 1] as number, slot);
  }

  /**
   * Returns the index of the chunk that contains a slot or should contain it, which is the last
   * chunk that does not begin after the slot.
   */
  #chunkOf(slot: number): number {
    let [low, high] = [0, this.chunks.length - 1];
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      const first = (this.chunks[middle] as Chunk).slots[0] as number;
      if (this.#isBefore(slot, first)) high = middle - 1;
      else low = middle;
    }
    return low;
  }

  /** Returns the index of a slot in a chunk, or the index at which the slot should be inserted. */
  #indexIn({ slots, length }: Chunk, slot: number): number {
    let [low, high] = [0, length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#isBefore(slots[middle] as number, slot)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

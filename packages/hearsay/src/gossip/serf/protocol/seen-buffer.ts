/**
 * Remembers recent events or queries by Lamport time, in order to recognise duplicates and items
 * that are too old.
 *
 *     time      … 40   41   42   43   44          clock = 45
 *     items        a    b,c       d    e          concurrent items share a time
 *
 * Serf keeps 512 Lamport times. In a busy cluster, that covers less than a second, so hearsay keeps
 * more times, and limits the bytes instead.
 * @module
 */
import { LazyMap } from "../../../core/kernel/index.ts";
import type { LamportClock } from "./lamport-clock.ts";

/** The number of Lamport times that are remembered: 16 times Serf's `EventBuffer`. */
export const SEEN_TIMES = 8192;

/**
 * The total size of the remembered events and queries, which is enough for `SEEN_TIMES` events of
 * 512 bytes (Serf's `UserEventSizeLimit`). Beyond the limit, the oldest items are removed.
 */
const MAX_SEEN_BYTES = 4 << 20;

/** The estimated memory overhead of an item in addition to its payload. */
const ITEM_BYTES = 64;

export interface SeenLimits {
  readonly times: number;
  readonly bytes: number;
}

/** An item with a Lamport time. */
export interface Timed {
  readonly ltime: number;
}

/** The functions with which a buffer compares, measures and hashes its items. */
export interface ItemTraits<T> {
  isSame(item: T, other: T): boolean;
  /** The number of bytes that the item counts towards the limit. @default 0 */
  sizeOf?(item: T): number;
  /** A hash of the item, which `markAt` uses for its checksum. */
  hashOf?(item: T): number;
}

interface Slot<T> {
  readonly ltime: number;
  readonly items: T[];
  /** The sum of the items' hashes, each of which is reduced to the range 1 to 254. */
  sum: number;
}

export class SeenBuffer<T extends Timed> {
  readonly #clock: LamportClock;
  readonly #traits: ItemTraits<T>;
  readonly #limits: SeenLimits;
  /** The slots, keyed by Lamport time modulo `SeenLimits.times`. */
  private readonly slots = new LazyMap<number, Slot<T>>();
  private bytes = 0;
  /** Items with an earlier Lamport time count as seen. */
  private minimum = 0;

  constructor(
    clock: LamportClock,
    traits: ItemTraits<T>,
    limits: SeenLimits = { times: SEEN_TIMES, bytes: MAX_SEEN_BYTES },
  ) {
    this.#clock = clock;
    this.#traits = traits;
    this.#limits = limits;
  }

  /** The clock's current time, which is later than every remembered item. */
  get end(): number {
    return this.#clock.time;
  }

  /** From now on, items older than `ltime` count as seen. */
  ignoreBefore(ltime: number): void {
    this.minimum = Math.max(this.minimum, ltime);
  }

  /**
   * Whether items with this Lamport time are too old to be remembered, and therefore count as seen.
   */
  isOld(ltime: number): boolean {
    return ltime < this.#first;
  }

  /**
   * Returns whether an item is new, and remembers it. The clock must already have witnessed the
   * item's Lamport time.
   */
  see(item: T): "new" | "repeated" | "old" {
    const { ltime } = item;
    if (this.isOld(ltime)) return "old";
    const { isSame, hashOf } = this.#traits;
    let slot = this.#slotAt(ltime);
    if (slot?.items.some((other) => isSame(item, other)) === true) return "repeated";
    if (slot === undefined) {
      this.#forget(ltime);
      slot = { ltime, items: [], sum: 0 };
      this.slots.set(ltime % this.#limits.times, slot);
    }
    slot.items.push(item);
    if (hashOf !== undefined) slot.sum += 1 + (hashOf(item) % 254);
    this.bytes += this.#sizeOf(item);
    while (this.bytes > this.#limits.bytes) {
      const oldest = this.#first;
      this.#forget(oldest);
      this.ignoreBefore(oldest + 1);
    }
    return "new";
  }

  /** Returns the items with this Lamport time. */
  at(ltime: number): readonly T[] {
    return this.#slotAt(ltime)?.items ?? [];
  }

  /**
   * Returns a one-byte checksum of the items with this Lamport time, or 0 if there are no items.
   * The checksum changes if one item is missing.
   */
  markAt(ltime: number): number {
    const slot = this.#slotAt(ltime);
    return slot === undefined ? 0 : 1 + (slot.sum % 255);
  }

  /** Returns the items of the last `times` Lamport times, oldest first. */
  latest(times: number): T[] {
    const items: T[] = [];
    const first = Math.max(this.#first, this.#clock.time - times);
    for (let ltime = first; ltime < this.#clock.time; ltime++) items.push(...this.at(ltime));
    return items;
  }

  /** The earliest Lamport time that is remembered. */
  get #first(): number {
    return Math.max(this.minimum, this.#clock.time - this.#limits.times);
  }

  #slotAt(ltime: number): Slot<T> | undefined {
    const slot = this.slots.get(ltime % this.#limits.times);
    return slot?.ltime === ltime ? slot : undefined;
  }

  /** Empties the slot to which a Lamport time maps, whichever time the slot was last used for. */
  #forget(ltime: number): void {
    const place = ltime % this.#limits.times;
    const items = this.slots.get(place)?.items ?? [];
    for (const item of items) this.bytes -= this.#sizeOf(item);
    this.slots.delete(place);
  }

  #sizeOf(item: T): number {
    return ITEM_BYTES + (this.#traits.sizeOf?.(item) ?? 0);
  }
}

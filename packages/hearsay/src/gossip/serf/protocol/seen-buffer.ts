/**
 * Remembers recent events or queries by Lamport time, to recognise repeated and old ones.
 *
 *     time      … 40   41   42   43   44          clock = 45
 *     items        a    b,c       d    e          several, if members have sent at the same moment
 *
 * Serf keeps 512 times. In a busy cluster that is less than a second, so hearsay keeps more, and
 * limits the bytes instead.
 * @module
 */
import { LazyMap } from "../../../core/kernel/index.ts";
import type { LamportClock } from "./lamport-clock.ts";

/** The number of Lamport times that are remembered: 16 times Serf's `EventBuffer`. */
export const SEEN_TIMES = 8192;

/**
 * Bytes of remembered events and queries, enough for `SEEN_TIMES` events of Serf's
 * `UserEventSizeLimit`, 512 bytes. Beyond the limit, the oldest are removed.
 */
const MAX_SEEN_BYTES = 4 << 20;

/** Memory of an item beside its payload: our estimate. */
const ITEM_BYTES = 64;

export interface SeenLimits {
  readonly times: number;
  readonly bytes: number;
}

/** Something with a Lamport time. */
export interface Timed {
  readonly ltime: number;
}

/** What a buffer needs to know of its items. */
export interface ItemTraits<T> {
  isSame(item: T, other: T): boolean;
  /** Bytes to remember. @default 0 */
  sizeOf?(item: T): number;
  /** A number that differs between most items, for `markAt`. */
  hashOf?(item: T): number;
}

interface Slot<T> {
  readonly ltime: number;
  readonly items: T[];
  /** Sum of the items' hashes, each from 1 to 254. */
  sum: number;
}

export class SeenBuffer<T extends Timed> {
  readonly #clock: LamportClock;
  readonly #traits: ItemTraits<T>;
  readonly #limits: SeenLimits;
  /** By Lamport time modulo the number of times. */
  private readonly slots = new LazyMap<number, Slot<T>>();
  private bytes = 0;
  /** Older items count as seen. */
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

  /** Whether items of this time count as seen, and are not remembered. */
  isOld(ltime: number): boolean {
    return ltime < this.#first;
  }

  /** Returns whether an item is new, and remembers it. The clock must know its time already. */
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

  /** The items of one time. */
  at(ltime: number): readonly T[] {
    return this.#slotAt(ltime)?.items ?? [];
  }

  /**
   * A one-byte checksum of the items of one time; 0 for none. It changes if one item is missing.
   */
  markAt(ltime: number): number {
    const slot = this.#slotAt(ltime);
    return slot === undefined ? 0 : 1 + (slot.sum % 255);
  }

  /** The items of the last `times` times, the oldest first. */
  latest(times: number): T[] {
    const items: T[] = [];
    const first = Math.max(this.#first, this.#clock.time - times);
    for (let ltime = first; ltime < this.#clock.time; ltime++) items.push(...this.at(ltime));
    return items;
  }

  /** The earliest time that is remembered. */
  get #first(): number {
    return Math.max(this.minimum, this.#clock.time - this.#limits.times);
  }

  #slotAt(ltime: number): Slot<T> | undefined {
    const slot = this.slots.get(ltime % this.#limits.times);
    return slot?.ltime === ltime ? slot : undefined;
  }

  /** Empties the slot of a time, whatever time it was last used for. */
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

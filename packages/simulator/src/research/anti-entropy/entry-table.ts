/**
 * Stores entries in columns, with the two indexes that comparisons use.
 *
 *     key ─▶ slot    keys, values, stamps, origins    the columns
 *                    position, fingerprint            the fingerprint tree
 *                    time                             the time index
 *
 * An entry takes about a hundred bytes in addition to its key and value. The overhead matters
 * because a store may have millions of entries.
 * @module
 */
import { FingerprintTree } from "../../../../hearsay/src/gossip/anti-entropy/index.ts";
import { positionOf, versionOf } from "./entry.ts";
import type { Certificate, Entry } from "./entry.ts";
import { TimeIndex } from "./time-index.ts";

/** The initial capacity is low, so that small stores use little memory. */
const FIRST_CAPACITY = 64;

export class EntryTable<V> {
  readonly tree: FingerprintTree;
  readonly times: TimeIndex;
  private readonly slots = new Map<string, number>();
  private readonly keys: string[] = [];
  private readonly values: (V | undefined)[] = [];
  private readonly certificateOf = new Map<number, Certificate>();
  /** The names of the origins, and the index of each name in that list. */
  private readonly origins: string[] = [];
  private readonly originPlaces = new Map<string, number>();
  private stamps = new Float64Array(FIRST_CAPACITY);
  private originOf = new Uint32Array(FIRST_CAPACITY);
  private readonly free: number[] = [];

  constructor(maxDepth: number) {
    this.tree = new FingerprintTree(maxDepth);
    this.times = new TimeIndex((slot) => this.timeOf(slot));
  }

  /** The number of entries, including death certificates. */
  get size(): number {
    return this.slots.size;
  }

  get certificateCount(): number {
    return this.certificateOf.size;
  }

  get originCount(): number {
    return this.origins.length;
  }

  hasOrigin(origin: string): boolean {
    return this.originPlaces.has(origin);
  }

  slotOf(key: string): number | undefined {
    return this.slots.get(key);
  }

  at(slot: number): Entry<V> {
    return {
      key: this.keys[slot] as string,
      stamp: this.stamps[slot] as number,
      origin: this.origins[this.originOf[slot] as number] as string,
      value: this.values[slot],
      certificate: this.certificateOf.get(slot),
    };
  }

  get(key: string): Entry<V> | undefined {
    const slot = this.slots.get(key);
    return slot === undefined ? undefined : this.at(slot);
  }

  valueOf(key: string): V | undefined {
    const slot = this.slots.get(key);
    return slot === undefined ? undefined : this.values[slot];
  }

  timeOf(slot: number): number {
    return this.certificateOf.get(slot)?.activation ?? (this.stamps[slot] as number);
  }

  stampOf(slot: number): number {
    return this.stamps[slot] as number;
  }

  /** Returns the node that started to spread the entry in a slot. */
  updateOriginOf(slot: number): string {
    return (
      this.certificateOf.get(slot)?.by ?? (this.origins[this.originOf[slot] as number] as string)
    );
  }

  certificates(): IterableIterator<[slot: number, certificate: Certificate]> {
    return this.certificateOf.entries();
  }

  *entries(): IterableIterator<Entry<V>> {
    for (const slot of this.slots.values()) yield this.at(slot);
  }

  /** Stores an entry, and replaces any entry with the same key. */
  put(entry: Entry<V>): void {
    const { key, stamp, origin, value, certificate } = entry;
    const known = this.slots.get(key);
    if (known !== undefined) this.#unindex(known);
    const slot = known ?? this.free.pop() ?? this.keys.length;
    if (slot >= this.stamps.length) this.#grow(slot + 1);
    if (known === undefined) {
      this.slots.set(key, slot);
      this.keys[slot] = key;
    }
    this.values[slot] = value;
    this.stamps[slot] = stamp;
    this.originOf[slot] = this.#placeOf(origin);
    if (certificate === undefined) this.certificateOf.delete(slot);
    else this.certificateOf.set(slot, certificate);
    const position = known === undefined ? positionOf(key) : this.tree.positionOf(slot);
    const { high, low } = versionOf(entry);
    this.tree.add(slot, position, high, low);
    this.times.add(slot);
  }

  delete(slot: number): void {
    this.#unindex(slot);
    this.slots.delete(this.keys[slot] as string);
    this.keys[slot] = "";
    this.values[slot] = undefined;
    this.certificateOf.delete(slot);
    this.free.push(slot);
  }

  #unindex(slot: number): void {
    this.tree.delete(slot);
    this.times.delete(slot);
  }

  #placeOf(origin: string): number {
    const known = this.originPlaces.get(origin);
    if (known !== undefined) return known;
    const place = this.origins.push(origin) - 1;
    this.originPlaces.set(origin, place);
    return place;
  }

  #grow(slots: number): void {
    const capacity = Math.ceil(1.5 * slots);
    this.stamps = grown(this.stamps, new Float64Array(capacity));
    this.originOf = grown(this.originOf, new Uint32Array(capacity));
  }
}

/** Copies the contents of `from` into the larger array `to`, and returns `to`. */
function grown<T extends Uint32Array | Int32Array | Float64Array>(from: T, to: T): T {
  to.set(from);
  return to;
}

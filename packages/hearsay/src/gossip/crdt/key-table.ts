/**
 * A hash table from strings to bytes that has no JavaScript object per key, so the garbage
 * collector has nothing to trace or move.
 *
 *     key ──hash──▶ bucket ──chain──▶ slot ──▶ record in the `KeyArena`
 *                                      ├─ previous, next: the order of insertion
 *                                      └─ the owner's `NumberColumn`s
 *
 * A key keeps its slot, a positive integer, until it is deleted. The table grows by linear hashing
 * (Litwin 1980): each new slot splits two buckets, so no insertion rehashes the table. Iteration
 * behaves like that of a `Map`.
 * @see docs/protocols/maps.md#packed-rows
 * @module
 */
import { stateClass } from "../../core/kernel/index.ts";
import { commonLengthAt, hasValueAt, KeyArena } from "./key-arena.ts";
import { keyAt, keyLengthAt, valueAt, valueLengthAt } from "./key-arena.ts";
import type { Chunk } from "./key-arena.ts";
import { KeyRanges, LEAF_KEYS } from "./key-ranges.ts";
import type { LeafKeys } from "./key-ranges.ts";
import { NumberColumn } from "./number-column.ts";
import { TombstoneRuns } from "./tombstone-runs.ts";
import { ValueCache } from "./value-cache.ts";

// The fields of a slot.
const HASH = 0;
const CHAIN = 1;
const CHUNK = 2;
const OFFSET = 3;
const PREVIOUS = 4;
const NEXT = 5;
const TAG = 6;
const FIELDS = 7;
/** With short chains, a missing key rarely costs a second cache miss. */
const BUCKETS_PER_SLOT = 2;

/** A table with fewer keys than this fits in the CPU cache. */
const CACHED_KEYS = 4096;
/**
 * Sorting one search result into insertion order costs as much as skipping this many keys in a
 * scan.
 */
const SCAN_FACTOR = 16;

const PAGE_BITS = 10;
const PAGE_MASK = (1 << PAGE_BITS) - 1;
/**
 * A value larger than this is stored in its own array, because the array's overhead is then less
 * than the garbage that compaction tolerates.
 */
export const PACKED_VALUE_BYTES = 1024;

/**
 * The cache and the index that only reads use. They are not part of the saved state, because a
 * replay performs no reads.
 */
interface ReadAids {
  readonly cache: ValueCache;
  ranges: KeyRanges | undefined;
}

/**
 * A position in the insertion order. As long as one of the two keys stays in place, the position is
 * found without scanning for the serial number.
 */
export interface KeyPlace {
  readonly key: string;
  readonly previousKey: string | undefined;
  readonly serial: number;
}

export class KeyTable {
  static {
    stateClass("KeyTable", this);
  }

  size = 0;
  /**
   * The hash seed, which keeps attackers from choosing keys that collide. It may change only while
   * the table is empty.
   */
  seed: number;
  /** Slot 0 means "none", and is the head of the circular list of all keys. */
  private readonly pages: Int32Array[] = [new Int32Array(2 * FIELDS)];
  /** The number of allocated slots, including free slots. */
  private slotCount = 1;
  /** The first slot of each bucket. */
  private buckets: (Int32Array | undefined)[] = [new Int32Array(2)];
  private bucketCount = 1;
  /** The head of the list of free slots, which are linked through their `CHAIN` field. */
  private firstFree = 0;
  /**
   * The serial number of each slot. Each insertion gets the next number, which lets an iterator
   * find its position after deletions.
   */
  private readonly serials = new NumberColumn();
  private lastSerial = 0;
  private readonly tombstones = new TombstoneRuns();
  private readonly arena = new KeyArena();
  private readonly largeValues = new Map<number, Uint8Array>();
  /** The property is not enumerable, so that `saveState` skips it. */
  declare private aids: ReadAids | undefined;

  constructor(seed = 0) {
    this.seed = seed | 0;
  }

  /**
   * Preallocates the buckets for this many keys in an empty table, so that inserting the keys
   * splits no bucket.
   */
  reserve(keys: number): void {
    const wanted = BUCKETS_PER_SLOT * keys;
    if (this.size > 0 || wanted <= Math.max(this.bucketCount, PAGE_MASK)) return;
    // The pages are allocated on first use, because 2,000 allocations at once would block the event
    // loop.
    this.buckets = Array.from({ length: (wanted >>> PAGE_BITS) + 1 }, () => undefined);
    this.bucketCount = wanted;
  }

  /** Returns the slot of a key, or 0 if the key is not in the table. */
  find(key: string): number {
    return this.findHashed(key, this.hashOf(key));
  }

  hashOf(key: string): number {
    return seededHash(key, this.seed);
  }

  /**
   * Loads the buckets and slots of these keys into the CPU cache, to speed up their lookups. A
   * lookup in a large table costs two cache misses, but in these short loops the CPU overlaps the
   * misses of many keys.
   */
  prefetch(rows: readonly { readonly key: string }[]): void {
    if (this.size < CACHED_KEYS) return;
    const places = rows.map(({ key }) => this.bucketOf(this.hashOf(key)));
    for (let i = 0; i < places.length; i++) places[i] = this.firstOf(places[i] as number);
    // The compiler would remove a read whose result is not stored.
    for (let i = 0; i < places.length; i++) places[i] = this.field(places[i] as number, HASH);
  }

  /** Copies the key and a small value into the table, and returns the key's slot. */
  set(key: string, value: Uint8Array | undefined): number {
    const hash = this.hashOf(key);
    return this.setFound(key, value, hash, this.findHashed(key, hash));
  }

  /** Like `set`, but takes the results of `hashOf` and `findHashed` from the caller. */
  setFound(key: string, value: Uint8Array | undefined, hash: number, known: number): number {
    const slot = known === 0 ? this.insert(hash) : known;
    const hadValue = known !== 0 && this.hasValueAt(slot);
    if (known !== 0) {
      if (value !== undefined && !hadValue) this.moveToEnd(slot);
      this.release(slot);
      this.aids?.cache.delete(key);
    }
    const isLarge = value !== undefined && value.length > PACKED_VALUE_BYTES;
    if (isLarge) this.largeValues.set(slot, ownArray(value));
    this.place(slot, this.arena.append(slot, key, isLarge ? undefined : value));
    if (value !== undefined) {
      if (!hadValue) this.addToRanges(slot, key);
    } else if (hadValue || known === 0) {
      this.tombstones.add(this.field(slot, PREVIOUS), slot, this.field(slot, NEXT));
      if (hadValue) this.aids?.ranges?.delete(slot, key);
    }
    this.compact();
    return slot;
  }

  /** Deletes a key. Returns the slot that the key had, or 0 if the key was not in the table. */
  delete(key: string): number {
    const slot = this.find(key);
    if (slot === 0) return 0;
    if (this.hasValueAt(slot)) this.aids?.ranges?.delete(slot, key);
    this.release(slot);
    this.unchain(slot);
    this.unlink(slot);
    this.setField(slot, CHAIN, this.firstFree);
    this.firstFree = slot;
    this.serials.set(slot, undefined);
    this.size--;
    this.aids?.cache.delete(key);
    this.compact();
    return slot;
  }

  /** Returns the key in a slot, or only its first `length` characters. */
  keyAt(slot: number, length?: number): string {
    return keyAt(this.bytesOf(slot), this.field(slot, OFFSET), length);
  }

  hasValueAt(slot: number): boolean {
    return hasValueAt(this.bytesOf(slot), this.field(slot, OFFSET)) || this.largeValues.has(slot);
  }

  /** Returns the length of a slot's value, or `undefined` if the slot has no value. */
  lengthAt(slot: number): number | undefined {
    const packed = valueLengthAt(this.bytesOf(slot), this.field(slot, OFFSET));
    return packed ?? this.largeValues.get(slot)?.length;
  }

  /**
   * Returns a slot's value. The bytes never change, but they may be a view that keeps other records
   * in memory.
   */
  valueAt(slot: number): Uint8Array | undefined {
    return valueAt(this.bytesOf(slot), this.field(slot, OFFSET)) ?? this.largeValues.get(slot);
  }

  /** Like `valueAt`, but looks up a key and caches the value. It serves the application's reads. */
  read(key: string): Uint8Array | undefined {
    const { cache } = this.aids ?? this.createAids();
    const cached = cache.get(key);
    if (cached !== undefined) return cached;
    const slot = this.find(key);
    const value = slot === 0 ? undefined : this.valueAt(slot);
    return value === undefined || value.length > PACKED_VALUE_BYTES
      ? value
      : cache.offer(key, value);
  }

  /** Returns the 32-bit integer that the table's owner stores with a key. It is 0 for a new key. */
  tagAt(slot: number): number {
    return this.field(slot, TAG);
  }

  setTag(slot: number, tag: number): void {
    this.setField(slot, TAG, tag);
  }

  /**
   * Yields the keys that have the prefix and a value in insertion order, including keys that are
   * inserted during the iteration.
   */
  *keys(prefix: string): IterableIterator<string> {
    const found = this.search(prefix);
    const visited = found === undefined ? 0 : this.lastSerial;
    for (const slot of found ?? [])
      if (this.serialOf(slot) <= visited && this.hasValueAt(slot)) yield this.keyAt(slot);
    for (const slot of this.slotsAfter(visited, true)) {
      if (this.hasValueAt(slot) && (prefix === "" || this.hasPrefix(slot, prefix)))
        yield this.keyAt(slot);
    }
  }

  /**
   * Yields the keys that have the prefix and a value in ascending order, starting behind `after`.
   * The keys are read in batches, so a key may have been deleted by the time it is yielded.
   */
  *sortedKeys(prefix: string, after: string | undefined): IterableIterator<string> {
    // The smallest string that is greater than `after` ends with a NUL character.
    let from: string | undefined = after === undefined || after < prefix ? prefix : `${after}\0`;
    while (from?.startsWith(prefix) === true) {
      const start: string = from;
      const leaf: LeafKeys | undefined = this.ranges()?.leafFrom(start);
      const keys = leaf?.keys ?? [...this.keys(prefix)];
      yield* keys.filter((key) => key >= start && key.startsWith(prefix)).sort();
      from = leaf?.next;
    }
  }

  /** Yields all slots in insertion order, including keys that are inserted during the iteration. */
  slots(): IterableIterator<number> {
    return this.slotsAfter(0, false);
  }

  /**
   * Yields the slots whose serial number is greater than `visited`.
   * @param skipsTombstones whether to yield only the last slot of a run of keys without a value
   */
  private *slotsAfter(visited: number, skipsTombstones: boolean): IterableIterator<number> {
    // The anchor is the last visited slot that still held its key after the visit.
    let anchor = this.lastUpTo(visited);
    let anchorSerial = this.serialOf(anchor);
    for (;;) {
      if (this.serialOf(anchor) !== anchorSerial) {
        anchor = this.lastUpTo(visited);
        anchorSerial = this.serialOf(anchor);
      }
      const next = this.field(anchor, NEXT);
      if (next === 0) return;
      const slot = skipsTombstones ? this.tombstones.skip(next) : next;
      visited = this.serialOf(slot);
      yield slot;
      if (this.serialOf(slot) === visited) {
        anchor = slot;
        anchorSerial = visited;
      }
    }
  }

  /**
   * Visits slots in insertion order until `visit` returns false. Returns the position of the slot
   * at which it stopped, or `undefined` at the end. The table may change between two calls.
   */
  walk(from: KeyPlace | undefined, visit: (slot: number) => boolean): KeyPlace | undefined {
    let slot = from === undefined ? this.field(0, NEXT) : this.slotFrom(from);
    while (slot !== 0 && visit(slot)) slot = this.field(slot, NEXT);
    if (slot === 0) return undefined;
    const previous = this.field(slot, PREVIOUS);
    const previousKey = previous === 0 ? undefined : this.keyAt(previous);
    return { key: this.keyAt(slot), previousKey, serial: this.serialOf(slot) };
  }

  /**
   * Returns the gaps that deletions have left in the serial numbers. Each gap is given as the
   * number of keys before it, and its length.
   */
  saveGaps(): [rank: number, length: number][] {
    const gaps: [number, number][] = [];
    let [rank, previous] = [0, 0];
    for (const slot of this.slots()) {
      const serial = this.serialOf(slot);
      if (serial > previous + 1) gaps.push([rank, serial - previous - 1]);
      previous = serial;
      rank++;
    }
    if (this.lastSerial > previous) gaps.push([rank, this.lastSerial - previous]);
    return gaps;
  }

  /**
   * Restores the gaps, so that positions from a saved table are valid in this table. This table
   * must have the same keys in the same order.
   */
  restoreGaps(saved: readonly [rank: number, length: number][]): void {
    const gaps = new Map(saved);
    let [rank, serial] = [0, 0];
    for (let slot = this.field(0, NEXT); slot !== 0; slot = this.field(slot, NEXT)) {
      serial += 1 + (gaps.get(rank++) ?? 0);
      this.serials.set(slot, serial);
    }
    this.lastSerial = serial + (gaps.get(rank) ?? 0);
  }

  hasPrefix(slot: number, prefix: string): boolean {
    return commonLengthAt(this.bytesOf(slot), this.field(slot, OFFSET), prefix) === prefix.length;
  }

  /**
   * Returns the slots of the keys that have the prefix and a value in insertion order, or
   * `undefined` if scanning all keys is cheaper.
   */
  private search(prefix: string): number[] | undefined {
    if (prefix === "") return undefined;
    const near = this.ranges()?.near(prefix, LEAF_KEYS + this.size / SCAN_FACTOR);
    return near
      ?.filter((slot) => this.hasPrefix(slot, prefix))
      .sort((a, b) => this.serialOf(a) - this.serialOf(b));
  }

  private addToRanges(slot: number, key: string): void {
    const ranges = this.aids?.ranges;
    if (ranges !== undefined) ranges.add(slot, key);
    else this.ranges();
  }

  /**
   * Returns the sorted index of the keys that have a value, or `undefined` if all keys fit in one
   * leaf. The index is built when the table outgrows one leaf, and after `restoreState`.
   */
  private ranges(): KeyRanges | undefined {
    if (this.size < LEAF_KEYS) return undefined;
    if (this.aids?.ranges !== undefined) return this.aids.ranges;
    const ranges = new KeyRanges(this);
    for (const slot of this.slotsAfter(0, true))
      if (this.hasValueAt(slot)) ranges.add(slot, this.keyAt(slot));
    return ((this.aids ?? this.createAids()).ranges = ranges);
  }

  private createAids(): ReadAids {
    const value: ReadAids = { cache: new ValueCache(), ranges: undefined };
    Object.defineProperty(this, "aids", { value });
    return value;
  }

  /** Returns a slot's serial number, or `Infinity` for a free slot and for slot 0. */
  private serialOf(slot: number): number {
    return this.serials.get(slot) ?? Infinity;
  }

  /** Returns the first slot at or after a position, or 0 if there is none. */
  private slotFrom({ key, previousKey, serial }: KeyPlace): number {
    const slot = this.find(key);
    if (this.serialOf(slot) === serial) return slot;
    const previous = previousKey === undefined ? 0 : this.find(previousKey);
    return this.field(this.serialOf(previous) < serial ? previous : this.lastUpTo(serial), NEXT);
  }

  /** Returns the last slot whose serial number is at most `serial`, or 0 if there is none. */
  private lastUpTo(serial: number): number {
    if (this.serialOf(this.field(0, NEXT)) > serial) return 0;
    let slot = this.field(0, PREVIOUS);
    while (this.serialOf(slot) > serial) slot = this.field(slot, PREVIOUS);
    return slot;
  }

  findHashed(key: string, hash: number): number {
    let slot = this.firstOf(this.bucketOf(hash));
    for (; slot !== 0; slot = this.field(slot, CHAIN)) {
      if (this.field(slot, HASH) !== hash) continue;
      const bytes = this.bytesOf(slot);
      const start = this.field(slot, OFFSET);
      if (keyLengthAt(bytes, start) !== key.length) continue;
      if (commonLengthAt(bytes, start, key) === key.length) break;
    }
    return slot;
  }

  private bucketOf(hash: number): number {
    const mask = -1 >>> Math.clz32(this.bucketCount);
    const bucket = hash & mask;
    return bucket < this.bucketCount ? bucket : bucket & (mask >>> 1);
  }

  private insert(hash: number): number {
    let slot = this.firstFree;
    if (slot === 0) slot = this.addSlot();
    else this.firstFree = this.field(slot, CHAIN);
    this.setField(slot, HASH, hash);
    this.setField(slot, TAG, 0);
    this.chain(slot);
    this.link(slot);
    this.size++;
    return slot;
  }

  /**
   * Moves a key to the end of the insertion order. To the application, a key without a value is
   * deleted, so setting it again is an insertion.
   */
  private moveToEnd(slot: number): void {
    this.unlink(slot);
    this.link(slot);
  }

  private unlink(slot: number): void {
    const [previous, next] = [this.field(slot, PREVIOUS), this.field(slot, NEXT)];
    this.tombstones.unlink(previous, slot, next);
    this.setField(previous, NEXT, next);
    this.setField(next, PREVIOUS, previous);
  }

  private link(slot: number): void {
    const last = this.field(0, PREVIOUS);
    this.setField(slot, PREVIOUS, last);
    this.setField(slot, NEXT, 0);
    this.setField(last, NEXT, slot);
    this.setField(0, PREVIOUS, slot);
    this.serials.set(slot, ++this.lastSerial);
  }

  private addSlot(): number {
    ensureCapacity(this.pages, this.slotCount, FIELDS);
    while (this.bucketCount < BUCKETS_PER_SLOT * this.slotCount) this.addBucket();
    return this.slotCount++;
  }

  /** Adds a bucket, which takes over half of the keys of an older bucket. */
  private addBucket(): void {
    ensureCapacity(this.buckets, this.bucketCount, 1);
    const older = this.bucketOf(this.bucketCount);
    this.bucketCount++;
    let next = this.firstOf(older);
    this.setFirst(older, 0);
    while (next !== 0) {
      const moved = next;
      next = this.field(moved, CHAIN);
      this.chain(moved);
    }
  }

  private chain(slot: number): void {
    const bucket = this.bucketOf(this.field(slot, HASH));
    this.setField(slot, CHAIN, this.firstOf(bucket));
    this.setFirst(bucket, slot);
  }

  private unchain(slot: number): void {
    const bucket = this.bucketOf(this.field(slot, HASH));
    let before = this.firstOf(bucket);
    if (before === slot) return this.setFirst(bucket, this.field(slot, CHAIN));
    while (this.field(before, CHAIN) !== slot) before = this.field(before, CHAIN);
    this.setField(before, CHAIN, this.field(slot, CHAIN));
  }

  private firstOf(bucket: number): number {
    return this.buckets[bucket >>> PAGE_BITS]?.[bucket & PAGE_MASK] ?? 0;
  }

  private setFirst(bucket: number, slot: number): void {
    const page = (this.buckets[bucket >>> PAGE_BITS] ??= new Int32Array(PAGE_MASK + 1));
    page[bucket & PAGE_MASK] = slot;
  }

  private place(slot: number, start: number): void {
    this.setField(slot, CHUNK, this.arena.current);
    this.setField(slot, OFFSET, start);
  }

  private release(slot: number): void {
    this.arena.release(this.field(slot, CHUNK), this.field(slot, OFFSET));
    if (this.largeValues.size > 0) this.largeValues.delete(slot);
  }

  /** Compacts at most one chunk per write, which frees far more space than a write adds. */
  private compact(): void {
    if (this.arena.needsCompaction) this.arena.compact((slot, start) => this.place(slot, start));
  }

  private bytesOf(slot: number): Uint8Array {
    return (this.arena.chunks[this.field(slot, CHUNK)] as Chunk).bytes;
  }

  private field(slot: number, field: number): number {
    const page = this.pages[slot >>> PAGE_BITS] as Int32Array;
    return page[(slot & PAGE_MASK) * FIELDS + field] as number;
  }

  private setField(slot: number, field: number, value: number): void {
    (this.pages[slot >>> PAGE_BITS] as Int32Array)[(slot & PAGE_MASK) * FIELDS + field] = value;
  }
}

/**
 * Ensures that a page has capacity for the next entry. The first page starts small, because most
 * maps are small.
 */
function ensureCapacity(pages: (Int32Array | undefined)[], entry: number, fields: number): void {
  const page = pages[entry >>> PAGE_BITS];
  if (page !== undefined && page.length > (entry & PAGE_MASK) * fields) return;
  const larger = new Int32Array(Math.min(PAGE_MASK + 1, 2 * entry) * fields);
  if (page !== undefined) larger.set(page);
  pages[entry >>> PAGE_BITS] = larger;
}

/** Copies the value if it is a view, because a view would keep its whole buffer in memory. */
function ownArray(value: Uint8Array): Uint8Array {
  return value.length === value.buffer.byteLength ? value : new Uint8Array(value);
}

/** Hashes a string. It is also used to derive a seed from a string that attackers do not know. */
export function seededHash(text: string, seed = 0): number {
  let hash = seed;
  for (let i = 0; i < text.length; i++) {
    hash = Math.imul(hash ^ text.charCodeAt(i), 0x9e37_79b1);
    hash ^= hash >>> 15;
  }
  return hash;
}

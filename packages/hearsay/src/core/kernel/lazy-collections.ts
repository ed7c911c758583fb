/**
 * A `Map` and a `Set` that allocate their hash table on the first write.
 *
 * A node has hundreds of collections, and most stay empty, because a program uses only some
 * features. An empty `Map` takes 184 bytes, and an empty `LazyMap` takes 40. Use these classes for
 * the fields of components that every node has, but not for collections that are returned to
 * applications. `saveState` saves them as a `Map` and a `Set`.
 *
 * Also use them for calls in flight. If entries are constantly added and deleted, V8 keeps
 * replacing the hash table, and each old table refers to the next. Once one of the tables is in the
 * old generation, all later tables and their entries survive until a full garbage collection. These
 * classes break that chain by periodically replacing their inner collection, unless it has been
 * iterated.
 * @module
 */

/** `SetIterator` and `MapIterator`, which TypeScript only names from version 5.6 on. */
type IteratorOf<T> = ReturnType<Set<T>["values"]>;

/** What a `Set` and a `LazySet` both offer to a reader. */
export type ReadableSet<T> = Pick<ReadonlySet<T>, "size" | "has" | typeof Symbol.iterator>;

// Shared empty collections that are never written. An instance reads from them until its first
// write, so reads need no check for a missing collection.
const NO_ENTRIES = /* @__PURE__ */ new Map<never, never>();
const NO_ITEMS = /* @__PURE__ */ new Set<never>();

/**
 * The inner collection is replaced when the number of deletions exceeds twice its size plus this
 * number.
 */
const RENEWAL = 32;
/**
 * Stored instead of the deletion count when an iterator may still be using the inner collection.
 */
const ITERATED = -1;

export class LazyMap<K, V> {
  #map: Map<K, V> = NO_ENTRIES;
  #deletions = 0;

  get size(): number {
    return this.#map.size;
  }

  get(key: K): V | undefined {
    return this.#map.get(key);
  }

  has(key: K): boolean {
    return this.#map.has(key);
  }

  set(key: K, value: V): this {
    if (this.#map === NO_ENTRIES) this.#map = new Map();
    this.#map.set(key, value);
    return this;
  }

  delete(key: K): boolean {
    if (!this.#map.delete(key)) return false;
    if (this.#deletions !== ITERATED && ++this.#deletions > RENEWAL + 2 * this.size) {
      this.#map = new Map(this.#map);
      this.#deletions = 0;
    }
    return true;
  }

  clear(): void {
    if (this.#map.size > 0) this.#map.clear();
  }

  forEach(visit: (value: V, key: K, map: Map<K, V>) => void): void {
    for (const [key, value] of this.iterated()) visit(value, key, this);
  }

  keys(): IteratorOf<K> {
    return this.iterated().keys();
  }

  values(): IteratorOf<V> {
    return this.iterated().values();
  }

  entries(): IteratorOf<[K, V]> {
    return this.iterated().entries();
  }

  [Symbol.iterator](): IteratorOf<[K, V]> {
    return this.iterated().entries();
  }

  get [Symbol.toStringTag](): string {
    return "LazyMap";
  }

  // This method is not `#private`, because that would add a field to each instance.
  private iterated(): Map<K, V> {
    if (this.#map !== NO_ENTRIES) this.#deletions = ITERATED;
    return this.#map;
  }
}

export class LazySet<T> {
  #set: Set<T> = NO_ITEMS;
  #deletions = 0;

  get size(): number {
    return this.#set.size;
  }

  has(item: T): boolean {
    return this.#set.has(item);
  }

  add(item: T): this {
    if (this.#set === NO_ITEMS) this.#set = new Set();
    this.#set.add(item);
    return this;
  }

  delete(item: T): boolean {
    if (!this.#set.delete(item)) return false;
    if (this.#deletions !== ITERATED && ++this.#deletions > RENEWAL + 2 * this.size) {
      this.#set = new Set(this.#set);
      this.#deletions = 0;
    }
    return true;
  }

  clear(): void {
    if (this.#set.size > 0) this.#set.clear();
  }

  forEach(visit: (item: T, key: T, set: this) => void): void {
    for (const item of this.iterated()) visit(item, item, this);
  }

  keys(): IteratorOf<T> {
    return this.iterated().values();
  }

  values(): IteratorOf<T> {
    return this.iterated().values();
  }

  entries(): IteratorOf<[T, T]> {
    return this.iterated().entries();
  }

  [Symbol.iterator](): IteratorOf<T> {
    return this.iterated().values();
  }

  get [Symbol.toStringTag](): string {
    return "LazySet";
  }

  // This method is not `#private`, because that would add a field to each instance.
  private iterated(): Set<T> {
    if (this.#set !== NO_ITEMS) this.#deletions = ITERATED;
    return this.#set;
  }
}

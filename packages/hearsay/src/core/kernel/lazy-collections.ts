/**
 * A `Map` and a `Set` that allocate their hash table at the first write.
 *
 * A node has hundreds of collections, and most stay empty, because a program uses only some
 * features. An empty `Map` takes 184 bytes, and an empty `LazyMap` 40. Use them for fields of the
 * parts that every node has, but not for collections that programs get.
 * `saveState` saves them as a `Map` and a `Set`.
 *
 * Use them also for calls in flight. If entries are added and deleted all the time, V8 keeps
 * replacing the hash table, and each old table refers to the next. Once one of the tables is in the
 * old generation, all later tables and their entries survive until a full collection. These classes
 * break that chain by replacing their inner collection from time to time, unless it was iterated.
 * @module
 */

/** `SetIterator` and `MapIterator`, which TypeScript only names from version 5.6 on. */
type IteratorOf<T> = ReturnType<Set<T>["values"]>;

// Never written. Reads go to them, so that they need no check.
const NO_ENTRIES = /* @__PURE__ */ new Map<never, never>();
const NO_ITEMS = /* @__PURE__ */ new Set<never>();

/** Deletions after which the inner collection is replaced, beyond twice its size. */
const RENEWAL = 32;
/** In place of the number of deletions: an iterator may still use the inner collection. */
const ITERATED = -1;

/** @internal */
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

  // A `#private` method would add a field to each instance.
  private iterated(): Map<K, V> {
    if (this.#map !== NO_ENTRIES) this.#deletions = ITERATED;
    return this.#map;
  }
}

/** @internal */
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

  forEach(visit: (item: T, key: T, set: Set<T>) => void): void {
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

  // A `#private` method would add a field to each instance.
  private iterated(): Set<T> {
    if (this.#set !== NO_ITEMS) this.#deletions = ITERATED;
    return this.#set;
  }
}

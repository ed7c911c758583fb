/**
 * A `Map` and a `Set` that allocate their hash table at the first write.
 *
 * A node has hundreds of collections, and most stay empty, because a program uses only some
 * features. An empty `Map` takes 184 bytes, and an empty `LazyMap` 32. Use them for fields of the
 * parts that every node has, but not for collections that programs get, or that each message reads.
 * `saveState` saves them as a `Map` and a `Set`.
 * @module
 */

// Never written. Reads go to them, so that they need no check.
const NO_ENTRIES = /* @__PURE__ */ new Map<never, never>();
const NO_ITEMS = /* @__PURE__ */ new Set<never>();

/** @internal */
export class LazyMap<K, V> implements Map<K, V> {
  #map: Map<K, V> = NO_ENTRIES;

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
    return this.#map.delete(key);
  }

  clear(): void {
    if (this.#map.size > 0) this.#map.clear();
  }

  forEach(visit: (value: V, key: K, map: Map<K, V>) => void): void {
    for (const [key, value] of this.#map) visit(value, key, this);
  }

  keys(): MapIterator<K> {
    return this.#map.keys();
  }

  values(): MapIterator<V> {
    return this.#map.values();
  }

  entries(): MapIterator<[K, V]> {
    return this.#map.entries();
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.#map.entries();
  }

  get [Symbol.toStringTag](): string {
    return "LazyMap";
  }
}

/** @internal */
export class LazySet<T> implements Set<T> {
  #set: Set<T> = NO_ITEMS;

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
    return this.#set.delete(item);
  }

  clear(): void {
    if (this.#set.size > 0) this.#set.clear();
  }

  forEach(visit: (item: T, key: T, set: Set<T>) => void): void {
    for (const item of this.#set) visit(item, item, this);
  }

  keys(): SetIterator<T> {
    return this.#set.values();
  }

  values(): SetIterator<T> {
    return this.#set.values();
  }

  entries(): SetIterator<[T, T]> {
    return this.#set.entries();
  }

  [Symbol.iterator](): SetIterator<T> {
    return this.#set.values();
  }

  get [Symbol.toStringTag](): string {
    return "LazySet";
  }
}

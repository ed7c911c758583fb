/**
 * A map for operations in flight, optimized for the common case of a single entry.
 *
 * V8 allocates a new hash table whenever a deletion empties a `Map`, so this class keeps the oldest
 * entry in plain fields.
 * @module
 */
import { LazyMap } from "./lazy-collections.ts";
import { stateClass } from "./saved.ts";

export class TransientMap<K extends string | number, V extends object> {
  static {
    stateClass("TransientMap", this);
  }

  private key: K | undefined = undefined;
  private value: V | undefined = undefined;
  private others: Map<K, V> | undefined = undefined;

  get size(): number {
    return (this.key === undefined ? 0 : 1) + (this.others?.size ?? 0);
  }

  get(key: K): V | undefined {
    return key === this.key ? this.value : this.others?.get(key);
  }

  set(key: K, value: V): void {
    if (key === this.key || this.size === 0) {
      this.key = key;
      this.value = value;
    } else (this.others ??= new LazyMap()).set(key, value);
  }

  /** Removes an entry, and returns its value. */
  take(key: K): V | undefined {
    const value = this.get(key);
    if (key === this.key) this.key = this.value = undefined;
    else if (this.others?.delete(key) === true && this.others.size === 0) this.others = undefined;
    return value;
  }

  /** Returns a copy of the entries, starting with the oldest. */
  entries(): [K, V][] {
    const others = [...(this.others ?? [])];
    return this.key === undefined ? others : [[this.key, this.value as V], ...others];
  }
}

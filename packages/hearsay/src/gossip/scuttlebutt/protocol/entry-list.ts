/**
 * The entries of one owner by key, in the order in which they were added.
 *
 * Each node has one list for each member, and most members have few keys. A short list is therefore
 * an array, which takes a third of the memory of a `Map`.
 * @module
 */
import { stateClass } from "../../../core/kernel/index.ts";

const MAX_IN_ARRAY = 8;

export class EntryList<Entry extends { readonly key: string }> {
  static {
    stateClass("EntryList", this);
  }

  /** An array is replaced and never changed, so entries can be deleted during an iteration. */
  private items: readonly Entry[] | Map<string, Entry> = [];

  get size(): number {
    return this.items instanceof Map ? this.items.size : this.items.length;
  }

  get(key: string): Entry | undefined {
    const { items } = this;
    return items instanceof Map ? items.get(key) : items.find((entry) => entry.key === key);
  }

  values(): Iterable<Entry> {
    return this.items.values();
  }

  /** Appends an entry, whose key must not be in the list. */
  add(entry: Entry): void {
    const { items } = this;
    if (items instanceof Map) items.set(entry.key, entry);
    else if (items.length < MAX_IN_ARRAY) this.items = items.toSpliced(items.length, 0, entry);
    else this.items = new Map([...items, entry].map((one) => [one.key, one]));
  }

  /** Removes an entry of the list. */
  delete(entry: Entry): void {
    const { items } = this;
    if (items instanceof Map) items.delete(entry.key);
    else this.items = items.toSpliced(items.indexOf(entry), 1);
  }
}

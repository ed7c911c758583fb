/**
 * A first-in, first-out queue.
 *
 * A `Map` is not a substitute, because finding its first entry scans the recently deleted entries.
 * With thousands of entries, that scan would be the largest cost of handling a message.
 * @module
 */
import { stateClass } from "./saved.ts";

export class Fifo<T> implements Iterable<T> {
  static {
    stateClass("Fifo", this);
  }

  private items: (T | undefined)[] = [];
  /** Index of the first item. */
  private head = 0;

  get size(): number {
    return this.items.length - this.head;
  }

  get first(): T | undefined {
    return this.items[this.head];
  }

  push(item: T): void {
    this.items.push(item);
  }

  shift(): T | undefined {
    if (this.head === this.items.length) return undefined;
    const item = this.items[this.head];
    this.items[this.head++] = undefined;
    if (2 * this.head > this.items.length) {
      this.items = this.items.slice(this.head);
      this.head = 0;
    }
    return item;
  }

  /** Removes all items for which `isWanted` returns `false`. */
  retain(isWanted: (item: T) => boolean): void {
    this.items = [...this].filter(isWanted);
    this.head = 0;
  }

  *[Symbol.iterator](): Generator<T> {
    for (let i = this.head; i < this.items.length; i++) yield this.items[i] as T;
  }
}

/**
 * A grow-only set: elements can be added, but never removed.
 * @module
 */
import { NO_DELTA } from "./delta-crdt.ts";
import type { Delta, RefusalReason, Row } from "./delta-crdt.ts";
import { OrderedStore } from "./ordered-store.ts";

export class GSet extends OrderedStore<true> {
  /** The number of elements. */
  get size(): number {
    return this.entryCount;
  }

  /** Whether the element is in the set. */
  has(element: string): boolean {
    return this.holds(element);
  }

  /** Returns an iterator over all elements. */
  *values(): IterableIterator<string> {
    for (const { key } of this.rows()) yield key;
  }

  /**
   * Adds an element. Adding an existing element changes nothing.
   * @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL`
   */
  add(element: string): Delta<true> {
    this.checkKey("element", element);
    return this.holds(element) ? NO_DELTA : this.write(element, 0, true);
  }

  protected override refusal({ value, order }: Row<true>): RefusalReason | undefined {
    return value === true && order === 0 ? undefined : "illFormed";
  }
}

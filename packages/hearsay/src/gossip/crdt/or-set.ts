/**
 * A set whose elements can be removed: the observed-remove set without tombstones of Bieniusa et
 * al. (2012).
 *
 * A removal cancels only the additions that its replica has seen, so a concurrent addition wins
 * over a removal.
 * @module
 */
import { CausalStore } from "./causal-store.ts";
import type { KeyIterator } from "./causal-store.ts";
import { NO_DELTA } from "./delta-crdt.ts";
import type { Delta } from "./delta-crdt.ts";

export class ORSet extends CausalStore<true> {
  /** The number of elements. */
  get size(): number {
    return this.entryCount;
  }

  /** Whether the element is in the set. */
  has(element: string): boolean {
    return this.holds(element);
  }

  /** Returns an iterator over all elements. */
  values(): KeyIterator {
    return this.keys();
  }

  /**
   * Adds an element, even if it is already present. The element then survives removals by replicas
   * that have not seen this addition.
   * @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL`
   */
  add(element: string): Delta<true> {
    this.checkKey("element", element);
    return this.replace(element, true);
  }

  /** Removes an element by cancelling the additions that this replica has seen. */
  delete(element: string): Delta<true> {
    return this.holds(element) ? this.remove(element) : NO_DELTA;
  }
}

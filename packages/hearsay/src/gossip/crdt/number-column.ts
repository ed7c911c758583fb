/**
 * One optional number for each slot of a `KeyTable`, in pages. Growth never copies more than a
 * page, and a page without numbers takes no memory.
 * @module
 */
import { stateClass } from "../../core/kernel/index.ts";

const PAGE_BITS = 10;
const PAGE_MASK = (1 << PAGE_BITS) - 1;

export class NumberColumn {
  static {
    stateClass("NumberColumn", this);
  }

  /** The pages hold `Infinity` for a slot that has no number. */
  private readonly pages: (Float64Array | undefined)[] = [];

  get(slot: number): number | undefined {
    const number = this.pages[slot >>> PAGE_BITS]?.[slot & PAGE_MASK];
    return number === Infinity ? undefined : number;
  }

  set(slot: number, number: number | undefined): void {
    const at = slot & PAGE_MASK;
    const page = this.pages[slot >>> PAGE_BITS];
    if (page !== undefined && at < page.length) page[at] = number ?? Infinity;
    else if (number !== undefined) this.grow(slot)[at] = number;
  }

  /**
   * Allocates or enlarges the page of a slot. The first page starts small, because most maps are
   * small.
   */
  private grow(slot: number): Float64Array {
    const index = slot >>> PAGE_BITS;
    const page = new Float64Array(Math.min(PAGE_MASK + 1, Math.max(8, 2 * slot))).fill(Infinity);
    while (this.pages.length <= index) this.pages.push(undefined);
    page.set(this.pages[index] ?? []);
    this.pages[index] = page;
    return page;
  }
}

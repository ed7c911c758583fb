/**
 * The runs of adjacent keys without a value in the insertion order of a `KeyTable`, so that an
 * iterator skips a whole run in one step.
 *
 *     a   ×   ×   ×   b   ×   c        the two ends of a run point to each other
 *         └───────┘       ↺
 *
 * A run never splits, because a key that gets a value again moves to the end of the order. Each
 * change therefore touches only the ends of the neighbouring runs.
 * @see Knuth 1968, The Art of Computer Programming, section 2.5 (boundary tags)
 * @module
 */
import { stateClass } from "../../core/kernel/index.ts";
import { NumberColumn } from "./number-column.ts";

export class TombstoneRuns {
  static {
    stateClass("TombstoneRuns", this);
  }

  /**
   * The first slot of a run holds the last slot, and the last slot of a longer run holds the
   * negated first slot.
   */
  private readonly ends = new NumberColumn();

  /** Returns the last slot of the run that starts at `slot`, or else `slot` itself. */
  skip(slot: number): number {
    const end = this.ends.get(slot) ?? 0;
    return end > 0 ? end : slot;
  }

  /** Adds a slot that has lost its value, or that is new and has none. */
  add(previous: number, slot: number, next: number): void {
    this.mark(slot, slot);
    this.join(previous, slot);
    this.join(slot, next);
  }

  /** Removes a slot from the order, whether or not the slot has a value. */
  unlink(previous: number, slot: number, next: number): void {
    const end = this.ends.get(slot);
    if (end === undefined) return this.join(previous, next);
    this.ends.set(slot, undefined);
    if (end < 0) this.mark(-end, previous);
    else if (end !== slot) this.mark(next, end);
  }

  /** Joins two runs if `left` ends one run and `right` starts another. */
  private join(left: number, right: number): void {
    const before = this.ends.get(left);
    const last = this.ends.get(right);
    if (before === undefined || last === undefined) return;
    // Both slots can be the ends of the same run, whose middle has been removed.
    if (last < 0) return;
    this.ends.set(left, undefined);
    this.ends.set(right, undefined);
    this.mark(Math.abs(before), last);
  }

  private mark(first: number, last: number): void {
    this.ends.set(last, -first);
    this.ends.set(first, last);
  }
}

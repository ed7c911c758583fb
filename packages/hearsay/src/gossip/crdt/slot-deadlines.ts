/**
 * The expiry times of the values in a `KeyTable`, stored as a binary heap without an object per
 * entry.
 * @module
 */
import { stateClass } from "../../core/kernel/index.ts";
import { NumberColumn } from "./number-column.ts";

export class SlotDeadlines {
  static {
    stateClass("SlotDeadlines", this);
  }

  private size = 0;
  // The time and the slot of each heap entry, indexed by position in the heap.
  private readonly times = new NumberColumn();
  private readonly slots = new NumberColumn();
  /** The heap position of each slot. */
  private readonly places = new NumberColumn();

  /** The earliest deadline, or `Infinity` if the heap is empty. */
  get next(): number {
    return this.size === 0 ? Infinity : this.timeAt(0);
  }

  /** Sets, moves or removes the deadline of a slot. */
  set(slot: number, time: number | undefined): void {
    const place = this.places.get(slot);
    if (time !== undefined) return this.settle(place ?? this.size++, slot, time);
    if (place === undefined) return;
    this.places.set(slot, undefined);
    const last = --this.size;
    if (place < last) this.settle(place, this.slots.get(last) as number, this.timeAt(last));
  }

  /** Removes and returns the earliest slot that is due, or `undefined`. */
  takeDue(now: number): number | undefined {
    if (this.size === 0 || this.timeAt(0) > now) return undefined;
    const slot = this.slots.get(0) as number;
    this.set(slot, undefined);
    return slot;
  }

  /**
   * Sifts a hole up or down the heap to the position where `time` belongs, and puts the entry
   * there.
   */
  private settle(start: number, slot: number, time: number): void {
    let hole = start;
    while (hole > 0 && this.timeAt((hole - 1) >> 1) > time) hole = this.move((hole - 1) >> 1, hole);
    for (let child = 2 * hole + 1; child < this.size; child = 2 * hole + 1) {
      if (child + 1 < this.size && this.timeAt(child + 1) < this.timeAt(child)) child++;
      if (this.timeAt(child) >= time) break;
      hole = this.move(child, hole);
    }
    this.put(hole, slot, time);
  }

  /** Moves a heap entry, and returns its old position, which is the new hole. */
  private move(from: number, to: number): number {
    this.put(to, this.slots.get(from) as number, this.timeAt(from));
    return from;
  }

  private put(place: number, slot: number, time: number): void {
    this.times.set(place, time);
    this.slots.set(place, slot);
    this.places.set(slot, place);
  }

  private timeAt(place: number): number {
    return this.times.get(place) ?? Infinity;
  }
}

/**
 * A sliding window of the most recent intervals between arrivals, with their mean and standard
 * deviation.
 *
 *     ▏103▕ 98▕101▕107▕ 96▏   a ring buffer: the newest interval overwrites the oldest
 *
 * The window keeps running sums, and recomputes them each time the ring buffer wraps, so that
 * rounding errors do not accumulate.
 * @module
 */
import { stateClass } from "../../core/kernel/index.ts";

/**
 * The initial number of slots, which doubles up to the window's size. It is small because there is
 * a window for each member.
 */
const FIRST_SLOTS = 8;

export class ArrivalWindow {
  static {
    stateClass("ArrivalWindow", this);
  }

  private readonly size: number;
  private intervals: Float64Array;
  count = 0;
  private next = 0;
  private sum = 0;
  private squares = 0;

  /** @param size the maximum number of intervals */
  constructor(size: number) {
    this.size = size;
    this.intervals = new Float64Array(Math.min(size, FIRST_SLOTS));
  }

  get mean(): number {
    return this.sum / this.count;
  }

  /** The standard deviation of the intervals in the window. */
  get deviation(): number {
    const { mean } = this;
    return Math.sqrt(Math.max(0, this.squares / this.count - mean * mean));
  }

  add(intervalMs: number): void {
    if (this.next === this.intervals.length) this.wrap();
    const replaced = this.next < this.count ? (this.intervals[this.next] as number) : 0;
    this.intervals[this.next++] = intervalMs;
    this.sum += intervalMs - replaced;
    this.squares += intervalMs * intervalMs - replaced * replaced;
    if (this.count < this.next) this.count = this.next;
  }

  /**
   * Called at the end of the ring buffer. Grows the buffer, or wraps around if it has reached its
   * full size.
   */
  private wrap(): void {
    const { length } = this.intervals;
    if (length < this.size) {
      const larger = new Float64Array(Math.min(this.size, 2 * length));
      larger.set(this.intervals);
      this.intervals = larger;
      return;
    }
    this.next = 0;
    this.sum = 0;
    this.squares = 0;
    for (const interval of this.intervals) {
      this.sum += interval;
      this.squares += interval * interval;
    }
  }
}

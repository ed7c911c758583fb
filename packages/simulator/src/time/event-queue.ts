/**
 * A priority queue of future events, ordered by time. Events with the same time keep the order in
 * which they were added.
 *
 *     ready   a heap for the current millisecond and earlier   nearly always one to five events
 *     wheel   a list for each of the next 1024 milliseconds    nearly all events start here
 *     far     a heap for all later events
 *
 * A new event is prepended to the list of its millisecond. The few events of that list are sorted
 * only when the millisecond begins, so an operation costs hardly more with thousands of waiting
 * events than with one.
 * @see Varghese and Lauck 1987, timing wheels; Brown 1988, calendar queues
 * @module
 */
import { EventHeap, widened } from "./event-heap.ts";

/**
 * The number of milliseconds that the wheel covers, which must be a power of two. Most latencies
 * and timers are shorter than a second.
 */
const SPOKES = 1024;
/** The initial capacity, which doubles whenever the queue is full. */
const FIRST_CAPACITY = 256;
/** The end of a list. */
const NONE = -1;

export class EventQueue<T> {
  readonly #ready = new EventHeap();
  readonly #far = new EventHeap();
  /** The first entry of each list of the wheel. */
  readonly #heads = new Int32Array(SPOKES).fill(NONE);
  /** A bitmap with one bit for each list, which is set if the list has entries. */
  readonly #used = new Uint32Array(SPOKES / 32);
  #onWheel = 0;
  /** The current millisecond. All events up to and including this millisecond are in `#ready`. */
  #present = -1;
  // The fields of the entries, indexed by slot. Free slots are reused.
  #times = new Float64Array(FIRST_CAPACITY);
  #orders = new Float64Array(FIRST_CAPACITY);
  /** The next entry in the same list, or the next free slot. */
  #next = new Int32Array(FIRST_CAPACITY);
  readonly #payloads: (T | undefined)[] = [];
  #free = NONE;
  #order = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** The time of the first event, or `Infinity` if the queue is empty. */
  get nextAt(): number {
    if (this.#ready.size === 0) this.#advance();
    return this.#ready.nextAt;
  }

  push(at: number, payload: T): void {
    const slot = this.#claim();
    const order = this.#order++;
    const ms = Math.floor(at);
    this.#payloads[slot] = payload;
    this.#size++;
    if (ms <= this.#present) return this.#ready.push(at, order, slot);
    if (!(ms - this.#present < SPOKES)) return this.#far.push(at, order, slot);
    const spoke = ms & (SPOKES - 1);
    this.#times[slot] = at;
    this.#orders[slot] = order;
    this.#next[slot] = this.#heads[spoke] as number;
    this.#heads[spoke] = slot;
    this.#used[spoke >> 5] = (this.#used[spoke >> 5] as number) | (1 << (spoke & 31));
    this.#onWheel++;
  }

  /** Removes and returns the first event, or returns `undefined` if the queue is empty. */
  pop(): T | undefined {
    if (this.#size === 0) return undefined;
    if (this.#ready.size === 0) this.#advance();
    const slot = this.#ready.pop();
    const payload = this.#payloads[slot] as T;
    this.#payloads[slot] = undefined;
    this.#next[slot] = this.#free;
    this.#free = slot;
    this.#size--;
    return payload;
  }

  /** Advances to the next millisecond that has events, and moves these events into `#ready`. */
  #advance(): void {
    if (this.#size === 0) return;
    const onWheel = this.#onWheel === 0 ? Infinity : this.#nextOnWheel();
    this.#present = Math.min(onWheel, Math.floor(this.#far.nextAt));
    if (onWheel === this.#present) this.#unload(onWheel & (SPOKES - 1));
    while (this.#far.size > 0 && Math.floor(this.#far.nextAt) <= this.#present) {
      const at = this.#far.nextAt;
      const order = this.#far.nextOrder;
      this.#ready.push(at, order, this.#far.pop());
    }
  }

  /** The next millisecond with events on the wheel, which must not be empty. */
  #nextOnWheel(): number {
    const first = this.#present + 1;
    const spoke = first & (SPOKES - 1);
    let word = spoke >> 5;
    let bits = (this.#used[word] as number) & (-1 << (spoke & 31));
    while (bits === 0) {
      word = (word + 1) % this.#used.length;
      bits = this.#used[word] as number;
    }
    const found = 32 * word + 31 - Math.clz32(bits & -bits);
    return first + ((found - spoke) & (SPOKES - 1));
  }

  #unload(spoke: number): void {
    let slot = this.#heads[spoke] as number;
    this.#heads[spoke] = NONE;
    this.#used[spoke >> 5] = (this.#used[spoke >> 5] as number) & ~(1 << (spoke & 31));
    while (slot !== NONE) {
      this.#onWheel--;
      this.#ready.push(this.#times[slot] as number, this.#orders[slot] as number, slot);
      slot = this.#next[slot] as number;
    }
  }

  #claim(): number {
    const reused = this.#free;
    if (reused !== NONE) {
      this.#free = this.#next[reused] as number;
      return reused;
    }
    // If there is no free slot, exactly the slots below `size` are in use.
    if (this.#size === this.#times.length) this.#grow();
    return this.#size;
  }

  #grow(): void {
    const capacity = 2 * this.#times.length;
    this.#times = widened(this.#times, new Float64Array(capacity));
    this.#orders = widened(this.#orders, new Float64Array(capacity));
    this.#next = widened(this.#next, new Int32Array(capacity));
  }
}

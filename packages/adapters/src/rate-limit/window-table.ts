/**
 * The windows that an instance holds, by key: the windows that it counts, and the latest copy of
 * each window that it has requested from another instance.
 * @module
 */
import { merged, shifted } from "./hit-window.ts";
import type { HitWindow } from "./hit-window.ts";

/**
 * The number of clients of one rate limit that an instance remembers. For each further client, the
 * instance forgets another client and emits a `trouble` event. The limit bounds memory use during a
 * flood from many addresses.
 */
export const MAX_CLIENTS = 1_000_000;

export class WindowTable {
  readonly #windows = new Map<string, HitWindow>();
  readonly #now: () => number;
  readonly #onFull: () => void;
  readonly #capacity: number;
  /**
   * A cursor that cycles through the table. Each write advances it, so expired windows are removed
   * without a timer.
   */
  #sweep: Iterator<[string, HitWindow], undefined> = this.#windows.entries();

  constructor(now: () => number, onFull: () => void, capacity: number = MAX_CLIENTS) {
    this.#now = now;
    this.#onFull = onFull;
    this.#capacity = capacity;
  }

  get size(): number {
    return this.#windows.size;
  }

  /** Returns all keys, which may include keys whose windows have ended. */
  keys(): string[] {
    return [...this.#windows.keys()];
  }

  get(key: string): HitWindow | undefined {
    const window = this.#windows.get(key);
    return window !== undefined && window.keepUntil > this.#now() ? window : undefined;
  }

  set(key: string, window: HitWindow): void {
    const now = this.#now();
    // Check three keys per write, so that the sweep outpaces the one key that a write can add.
    for (let i = 0; i < 3; i++) {
      const next = this.#next();
      if (next !== undefined && next[1].keepUntil <= now) this.#windows.delete(next[0]);
    }
    if (this.#windows.size >= this.#capacity && !this.#windows.has(key)) {
      this.#windows.delete(this.#next()?.[0] ?? key);
      this.#onFull();
    }
    this.#windows.set(key, window);
  }

  /**
   * Shifts all windows after the clock has stepped by `ms`, so that each window keeps its remaining
   * time.
   */
  shift(ms: number): void {
    for (const [key, window] of this.#windows) this.#windows.set(key, shifted(window, ms));
  }

  /**
   * Merges a copy from another instance, whose clock is `behindMs` behind this instance's clock.
   */
  merge(key: string, given: HitWindow | undefined, behindMs = 0): void {
    const copy = given && shifted(given, behindMs);
    if (copy === undefined || copy.keepUntil <= this.#now()) return;
    const own = this.get(key);
    this.set(key, own === undefined ? copy : merged(own, copy));
  }

  #next(): [string, HitWindow] | undefined {
    const { value } = this.#sweep.next();
    if (value !== undefined) return value;
    this.#sweep = this.#windows.entries();
    return this.#sweep.next().value;
  }
}

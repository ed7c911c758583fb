/**
 * The windows that an instance has, by key: those that it counts, and the latest copy of those that it has asked for.
 * @module
 */
import { merged, shifted } from "./hit-window.ts";
import type { HitWindow } from "./hit-window.ts";

/**
 * Clients of one rate limit that an instance remembers. For each further one it forgets another,
 * and reports a `trouble`. A bound on memory in a flood from many addresses.
 */
export const MAX_CLIENTS = 1_000_000;

export class WindowTable {
  readonly #windows = new Map<string, HitWindow>();
  readonly #now: () => number;
  readonly #onFull: () => void;
  readonly #capacity: number;
  /** Goes round the table. Each write moves it on, so old windows go without a timer. */
  #sweep: Iterator<[string, HitWindow], undefined> = this.#windows.entries();

  constructor(now: () => number, onFull: () => void, capacity: number = MAX_CLIENTS) {
    this.#now = now;
    this.#onFull = onFull;
    this.#capacity = capacity;
  }

  get size(): number {
    return this.#windows.size;
  }

  /** Also some whose windows are over. */
  keys(): string[] {
    return [...this.#windows.keys()];
  }

  get(key: string): HitWindow | undefined {
    const window = this.#windows.get(key);
    return window !== undefined && window.keepUntil > this.#now() ? window : undefined;
  }

  set(key: string, window: HitWindow): void {
    const now = this.#now();
    // Checks three keys, more than the one that a write can add.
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

  /** The clock has stepped by `ms`, and each window keeps its remaining time. */
  shift(ms: number): void {
    for (const [key, window] of this.#windows) this.#windows.set(key, shifted(window, ms));
  }

  /** Takes the copy of another instance, whose clock is `behindMs` behind. */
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

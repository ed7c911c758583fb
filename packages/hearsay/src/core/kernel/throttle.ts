/**
 * A rate limiter: each key passes once an interval, and only so many keys pass. That also bounds
 * its memory.
 * @module
 */
import { LazyMap } from "./lazy-collections.ts";
import type { Instant } from "./time.ts";

export class Throttle {
  readonly #intervalMs: number;
  readonly #maxKeys: number;
  /** When each key last passed, oldest first. `passes` removes expired entries. */
  private readonly passed = new LazyMap<string, Instant>();

  constructor(intervalMs: number, maxKeys: number) {
    this.#intervalMs = intervalMs;
    this.#maxKeys = maxKeys;
  }

  /** Keys remembered. */
  get size(): number {
    return this.passed.size;
  }

  /** Whether `key` may pass now. If so, it is recorded. */
  passes(key: string, now: Instant): boolean {
    for (const [oldest, at] of this.passed) {
      if (now - at < this.#intervalMs) break;
      this.passed.delete(oldest);
    }
    if (this.passed.has(key) || this.passed.size >= this.#maxKeys) return false;
    this.passed.set(key, now);
    return true;
  }

  /** When each key was last let through. */
  save(): ReadonlyMap<string, Instant> {
    return new Map(this.passed);
  }

  /** Restores a saved state. */
  restore(saved: ReadonlyMap<string, Instant>): void {
    for (const [key, at] of saved) this.passed.set(key, at);
  }
}

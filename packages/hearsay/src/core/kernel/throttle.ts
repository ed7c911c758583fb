/**
 * A rate limiter that lets each key pass at most once per interval. The number of keys that pass
 * per interval is also limited, which bounds the memory use.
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

  /** The number of keys that are remembered. */
  get size(): number {
    return this.passed.size;
  }

  /** Returns whether `key` may pass now, and records the time if it may. */
  passes(key: string, now: Instant): boolean {
    for (const [oldest, at] of this.passed) {
      if (now - at < this.#intervalMs) break;
      this.passed.delete(oldest);
    }
    if (this.passed.has(key) || this.passed.size >= this.#maxKeys) return false;
    this.passed.set(key, now);
    return true;
  }

  /** Returns the time at which each key last passed. */
  save(): ReadonlyMap<string, Instant> {
    return new Map(this.passed);
  }

  /** Restores a saved state. */
  restore(saved: ReadonlyMap<string, Instant>): void {
    for (const [key, at] of saved) this.passed.set(key, at);
  }
}

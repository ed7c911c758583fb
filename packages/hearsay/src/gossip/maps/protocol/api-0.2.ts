/**
 * A class that 0.2 exported, and that no node uses.
 * @module
 */
import type { Instant } from "../../../core/kernel/index.ts";

/** Older writes have been part of several comparisons. */
const RECENT_MS = 3000;
/** Keys in one generation. Both values are those of 0.2. */
const GENERATION = 8192;

/** @deprecated The command `handOver` transfers a whole store, and needs no list of keys. */
export class RecentWrites {
  /** Two generations, so that old keys are dropped together. */
  #older: ReadonlySet<string> = new Set();
  #newer = new Set<string>();
  /** When the newer generation began. */
  #since = -Infinity;
  #lastAt = -Infinity;

  /** A key was written. */
  add(key: string, now: Instant): void {
    if (now - this.#since > RECENT_MS || this.#newer.size >= GENERATION) {
      this.#older = this.hasAny(now) ? this.#newer : new Set();
      this.#newer = new Set();
      this.#since = now;
    }
    this.#newer.add(key);
    this.#lastAt = now;
  }

  /** Whether the latest key is still recent. */
  hasAny(now: Instant): boolean {
    return now - this.#lastAt <= RECENT_MS;
  }

  /** Returns the keys, and forgets them. */
  take(): ReadonlySet<string> {
    const keys = new Set([...this.#older, ...this.#newer]);
    this.#older = new Set();
    this.#newer = new Set();
    this.#lastAt = -Infinity;
    return keys;
  }
}

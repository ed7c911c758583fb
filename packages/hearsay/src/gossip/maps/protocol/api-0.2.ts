/**
 * A class that version 0.2 exported. It remains for compatibility, and no node uses it.
 * @module
 */
import type { Instant } from "../../../core/kernel/index.ts";

/** A write that is older than this has been covered by several comparisons. */
const RECENT_MS = 3000;
/** The number of keys in one generation. Both constants have the same values as in version 0.2. */
const GENERATION = 8192;

/** @deprecated The command `handOver` transfers a whole store, and needs no list of keys. */
export class RecentWrites {
  /** The keys are kept in two generations, so that old keys can be dropped together. */
  #older: ReadonlySet<string> = new Set();
  #newer = new Set<string>();
  /** The time at which the newer generation began. */
  #since = -Infinity;
  #lastAt = -Infinity;

  /** Records that a key was written. */
  add(key: string, now: Instant): void {
    if (now - this.#since > RECENT_MS || this.#newer.size >= GENERATION) {
      this.#older = this.hasAny(now) ? this.#newer : new Set();
      this.#newer = new Set();
      this.#since = now;
    }
    this.#newer.add(key);
    this.#lastAt = now;
  }

  /** Whether the latest write is still recent. */
  hasAny(now: Instant): boolean {
    return now - this.#lastAt <= RECENT_MS;
  }

  /** Returns the recorded keys, and clears them. */
  take(): ReadonlySet<string> {
    const keys = new Set([...this.#older, ...this.#newer]);
    this.#older = new Set();
    this.#newer = new Set();
    this.#lastAt = -Infinity;
    return keys;
  }
}

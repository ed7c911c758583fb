/**
 * Keys of a map that were written lately, and that perhaps only this node has.
 *
 * Keys age only while other holders send messages: time in which the node is cut off spreads nothing.
 * @module
 */
import type { Instant } from "../kernel/index.ts";

/** Older writes have been part of several comparisons. */
export const RECENT_WRITE_MS = 3000;
/** Keys of a map for which a node that ends asks for a copy: the latest so many, and up to as many before them. */
const MAX_RECENT_WRITES = 8192;

export interface SavedRecentWrites {
  readonly older: readonly string[];
  readonly newer: readonly string[];
  readonly since: number;
  readonly lastAt: number;
}

export class RecentWrites {
  readonly #heardAt: () => Instant;
  readonly #overflowed: (now: Instant) => void;
  /** Two generations, so that old keys are dropped together. */
  #older: ReadonlySet<string> = new Set();
  #newer = new Set<string>();
  /** When the newer generation began. */
  #since = -Infinity;
  #lastAt = -Infinity;

  /** `heardAt` is when another holder has last sent a message. `overflowed` is called when recent keys are dropped for want of room. */
  constructor(heardAt: () => Instant, overflowed: (now: Instant) => void) {
    this.#heardAt = heardAt;
    this.#overflowed = overflowed;
  }

  /** Whether the latest key is still recent. */
  get hasAny(): boolean {
    return this.#heardAt() - this.#lastAt <= RECENT_WRITE_MS;
  }

  /** A key was written. */
  add(key: string, now: Instant): void {
    const isOld = this.#heardAt() - this.#since > RECENT_WRITE_MS;
    if (isOld || this.#newer.size >= MAX_RECENT_WRITES) {
      if (!isOld && this.#older.size > 0) this.#overflowed(now);
      this.#older = this.hasAny ? this.#newer : new Set();
      this.#newer = new Set();
      this.#since = now;
    }
    this.#newer.add(key);
    this.#lastAt = now;
  }

  /** Returns the keys if any is recent, and forgets them. */
  take(): ReadonlySet<string> {
    const keys = new Set(this.hasAny ? [...this.#older, ...this.#newer] : []);
    this.restore({ older: [], newer: [], since: -Infinity, lastAt: -Infinity });
    return keys;
  }

  save(): SavedRecentWrites {
    const [older, newer] = [[...this.#older], [...this.#newer]];
    return { older, newer, since: this.#since, lastAt: this.#lastAt };
  }

  restore({ older, newer, since, lastAt }: SavedRecentWrites): void {
    this.#older = new Set(older);
    this.#newer = new Set(newer);
    this.#since = since;
    this.#lastAt = lastAt;
  }
}

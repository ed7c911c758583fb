/**
 * Keys of a map that were written lately, and that perhaps only this node has.
 *
 *     recent ── 3 s ──▶ aged ── 30 s ──▶ forgotten
 *
 * Aged keys have almost certainly spread, but perhaps only to nodes that end too. Only time in which another replica was reachable
 * counts.
 * @module
 */
import type { Instant } from "../kernel/index.ts";

/** Older writes have been part of several comparisons. Three rounds. */
export const RECENT_WRITE_MS = 3000;
/**
 * Keys of a map for which a node that ends asks for a copy: the latest so many, and up to as many
 * before them. All of them, written and copied, stay within `MAX_AWAITED`.
 */
const MAX_RECENT_WRITES = 8192;
/**
 * By then, members that had ended unnoticed no longer take the place of others in comparisons.
 * Longer than failure detection takes with the preset `lan`.
 */
const AGED_MS = 30_000;
/**
 * Keys written more than 3 s ago that a node hands on, too, when it ends. One slice of a hand-over.
 */
const MAX_AGED_WRITES = 128;

export interface SavedRecentKeys {
  readonly aged: readonly string[];
  readonly older: readonly string[];
  readonly newer: readonly string[];
  readonly since: number;
  readonly lastAt: number;
}

export class RecentKeys {
  readonly #heardAt: () => Instant;
  readonly #overflowed: (now: Instant) => void;
  #aged: readonly string[] = [];
  /** Two generations, so that old keys are dropped together. */
  #older = new Set<string>();
  #newer = new Set<string>();
  /** When the newer generation began. */
  #since = -Infinity;
  #lastAt = -Infinity;

  /** `heardAt` is when another replica has last sent a message. `overflowed` is called when recent keys are dropped because there are too many. */
  constructor(heardAt: () => Instant, overflowed: (now: Instant) => void) {
    this.#heardAt = heardAt;
    this.#overflowed = overflowed;
  }

  /** Whether the latest key is still recent. */
  get hasRecent(): boolean {
    return this.#heardAt() - this.#lastAt <= RECENT_WRITE_MS;
  }

  /** Whether it is recent or aged. */
  get hasAny(): boolean {
    return this.#heardAt() - this.#lastAt <= AGED_MS;
  }

  /** A key was written. */
  add(key: string, now: Instant): void {
    const isOld = this.#heardAt() - this.#since > RECENT_WRITE_MS;
    if (isOld || this.#newer.size >= MAX_RECENT_WRITES) {
      if (!isOld && this.#older.size > 0) this.#overflowed(now);
      this.#age(this.#older);
      if (!this.hasRecent) this.#age(this.#newer);
      this.#older = this.hasRecent ? this.#newer : new Set();
      this.#newer = new Set();
      this.#since = now;
    }
    this.#newer.add(key);
    this.#lastAt = now;
  }

  /** Returns the keys, and forgets them. */
  take(): { readonly recent: readonly Set<string>[]; readonly aged: Set<string> } {
    const generations = [this.#older, this.#newer];
    if (!this.hasRecent) for (const keys of generations) this.#age(keys);
    const taken = { recent: this.hasRecent ? generations : [], aged: new Set(this.#aged) };
    this.restore({ aged: [], older: [], newer: [], since: -Infinity, lastAt: -Infinity });
    return taken;
  }

  save(): SavedRecentKeys {
    const [older, newer] = [[...this.#older], [...this.#newer]];
    return { aged: this.#aged, older, newer, since: this.#since, lastAt: this.#lastAt };
  }

  restore({ aged, older, newer, since, lastAt }: SavedRecentKeys): void {
    this.#aged = aged;
    this.#older = new Set(older);
    this.#newer = new Set(newer);
    this.#since = since;
    this.#lastAt = lastAt;
  }

  #age(keys: ReadonlySet<string>): void {
    // Half of these may be aged already.
    const latest = [...keys].slice(-2 * MAX_AGED_WRITES);
    this.#aged = this.hasAny
      ? [...new Set([...this.#aged, ...latest])].slice(-MAX_AGED_WRITES)
      : [];
  }
}

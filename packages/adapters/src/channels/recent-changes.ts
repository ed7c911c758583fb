/**
 * The recent changes made by this instance, kept for instances that missed them.
 *
 *     set "a" ─ set "b" ─ web-2 is lost ─ set "a" ─ web-2 is back ──▶ web-2 drops "a" and "b"
 *
 * A paused instance is reported as lost only some seconds after it processed its last message, so
 * the changes from shortly before the loss are resent too.
 * @module
 */

interface Change<T> {
  readonly at: number;
  readonly notice: T;
}

/**
 * Changes made up to this long before an instance was lost are resent. The period is longer than
 * failure detection takes.
 */
const BEFORE_LOSS_MS = 60_000;
/**
 * Changes made up to this long before a new instance came up are resent. The period is longer than
 * a join takes.
 */
const BEFORE_FIRST_UP_MS = 10_000;
/**
 * The number of recent changes that are remembered, one for each key. Beyond the limit, the oldest
 * change is forgotten.
 */
const MAX_CHANGES = 100_000;
/**
 * The number of lost instances that are remembered. Beyond the limit, the oldest entry is
 * forgotten. The limit exceeds the number of instances in an application.
 */
const MAX_LOST = 1000;

export class RecentChanges<T> {
  readonly #now: () => number;
  /** The latest change of each key, ordered from oldest to newest. */
  readonly #changes = new Map<string, Change<T>>();
  /** The time at which each unreachable instance was lost. */
  readonly #lost = new Map<string, number>();

  constructor(now: () => number) {
    this.#now = now;
  }

  /**
   * Records that a key has changed. `notice` is the invalidation that makes other instances drop
   * their copies.
   */
  add(key: string, notice: T): void {
    const at = this.#now();
    this.#changes.delete(key);
    this.#changes.set(key, { at, notice });
    if (this.#changes.size > MAX_CHANGES) deleteFirst(this.#changes);
  }

  onDown(instance: string): void {
    this.#lost.set(instance, this.#now());
    if (this.#lost.size > MAX_LOST) deleteFirst(this.#lost);
  }

  isLost(instance: string): boolean {
    return this.#lost.has(instance);
  }

  /**
   * Records that an instance is reachable, and returns the invalidations that it may have missed.
   */
  onUp(instance: string): T[] {
    const lostAt = this.#lost.get(instance);
    this.#lost.delete(instance);
    const since = lostAt === undefined ? this.#now() - BEFORE_FIRST_UP_MS : lostAt - BEFORE_LOSS_MS;
    const missed = [...this.#changes.values()].filter(({ at }) => at >= since);
    return missed.map(({ notice }) => notice);
  }
}

function deleteFirst(map: Map<string, unknown>): void {
  for (const first of map.keys()) {
    map.delete(first);
    return;
  }
}

/**
 * The recent changes of this instance, kept for instances that missed them.
 *
 *     set "a" ─ set "b" ─ web-2 is lost ─ set "a" ─ web-2 is back ──▶ it drops its copies of "a" and "b"
 *
 * A paused instance is lost some seconds after it has taken its last message. So changes from
 * before that count, too.
 * @module
 */

interface Change<T> {
  readonly at: number;
  readonly notice: T;
}

/** Changes from so long before a loss are repeated. Longer than failure detection takes. */
const BEFORE_LOSS_MS = 60_000;
/** The same for an instance that is new. Longer than a join takes. */
const BEFORE_FIRST_UP_MS = 10_000;
/** Changes that are remembered, one for each key. Of more, the oldest is forgotten. */
const MAX_CHANGES = 100_000;
/** Instances whose loss is remembered. More instances than an application has. */
const MAX_LOST = 1000;

export class RecentChanges<T> {
  readonly #now: () => number;
  /** By key, the latest last. */
  readonly #changes = new Map<string, Change<T>>();
  /** When each missing instance was lost. */
  readonly #lost = new Map<string, number>();

  constructor(now: () => number) {
    this.#now = now;
  }

  /** A key has changed. `notice` makes others drop their copies. */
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

  /** An instance is there. Returns the notices that it may have missed. */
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

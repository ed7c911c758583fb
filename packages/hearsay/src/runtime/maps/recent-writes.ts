/**
 * The keys that this node has written lately without asking for copies. Perhaps no other node has them yet, so a node that ends asks
 * for one copy of each.
 * @module
 */
import type { Instant } from "../../kernel/index.ts";

/** Older writes have been part of several comparisons. */
const RECENT_MS = 3000;
/** Keys of a map for which a node that ends asks for a copy: the latest so many, and up to as many before them. */
const MAX_RECENT_WRITES = 8192;

/** Keys in two generations, so that old ones are dropped together. */
interface Keys {
  older: ReadonlySet<string>;
  newer: Set<string>;
  /** When the newer generation began. */
  since: Instant;
  lastAt: Instant;
}

export class RecentWrites {
  readonly #byStore = new Map<string, Keys>();

  /** The stores with recent writes. */
  stores(now: Instant): string[] {
    const recent = [...this.#byStore].filter(([, { lastAt }]) => now - lastAt <= RECENT_MS);
    return recent.map(([store]) => store);
  }

  add(store: string, key: string, now: Instant): void {
    let keys = this.#byStore.get(store);
    if (keys === undefined || now - keys.lastAt > RECENT_MS) {
      keys = { older: new Set(), newer: new Set(), since: now, lastAt: now };
      this.#byStore.set(store, keys);
    } else if (now - keys.since > RECENT_MS || keys.newer.size >= MAX_RECENT_WRITES) {
      Object.assign(keys, { older: keys.newer, newer: new Set(), since: now });
    }
    keys.newer.add(key);
    keys.lastAt = now;
  }

  /** Returns the keys of a store, and forgets them. */
  take(store: string): ReadonlySet<string> {
    const { older = [], newer = [] } = this.#byStore.get(store) ?? {};
    this.#byStore.delete(store);
    return new Set([...older, ...newer]);
  }
}

/**
 * What programs of 9fb040c can use, and no node does: two mutations, and a class for recent keys.
 * @module
 */
import type { Instant } from "../kernel/index.ts";
import type { AwaitedWrites } from "./awaited-writes.ts";
import type { GatheredWrites } from "./gathered-writes.ts";
import type { SharedCrdt } from "./kinds/map-kind.ts";
import { MANY_WRITES } from "./map-events.ts";
import type { MapMutation } from "./map-events.ts";

/** Older writes have been part of several comparisons. */
const RECENT_MS = 3000;
/** Keys in one generation. Both values are those of 9fb040c. */
const GENERATION = 8192;

/** @deprecated A `MapStore` keeps its latest keys itself, and sends them at the mutation `handOn`. */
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

/** @internal */
export function mutateAs9fb040c(
  asked: Extract<MapMutation, { type: "await" | "offer" }>,
  map: SharedCrdt,
  awaited: AwaitedWrites,
  gathered: GatheredWrites,
  writes: { spread(isMany: boolean): void; kept(ticket: number): void },
): void {
  if (asked.type === "offer") {
    for (const ticket of asked.tickets) {
      for (const key of awaited.keysOf(ticket)) gathered.add(key, ticket);
    }
    return writes.spread(asked.tickets.length >= MANY_WRITES);
  }
  const [row] = map.rowsAt(asked.key);
  if (row === undefined) return writes.kept(asked.awaited.ticket);
  awaited.checkRoom();
  awaited.add(asked.awaited, asked.key, row);
}

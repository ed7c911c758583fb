/**
 * Finds the messages that repair has not delivered, from lasting gaps in a publisher's numbers.
 * @module
 */

/** Publishers whose lost messages a gossip node can report. The longest silent publisher is forgotten. */
const MAX_WATCHED_ORIGINS = 4096;

interface Numbers {
  lowest: number;
  /** Whether the origin published before this node started. If so, numbers below `lowest` are no loss. */
  hasHistory: boolean;
  /** Numbers up to this one are settled. */
  settled: number;
  /** The highest number at the last sweep, and the missing numbers up to it. */
  marked: number;
  missingOld: number;
  /** The highest number, and the missing numbers after `marked`. */
  highest: number;
  missingNew: number;
}

export class Gaps {
  readonly #origins = new Map<string, Numbers>();

  /** Notes a delivery. Each message is delivered only once. */
  add(origin: string, number: number, isHistory: boolean): void {
    const row = this.#origins.get(origin) ?? {
      lowest: number,
      hasHistory: false,
      settled: 0,
      marked: 0,
      missingOld: 0,
      highest: 0,
      missingNew: 0,
    };
    this.#origins.delete(origin);
    this.#origins.set(origin, row);
    if (this.#origins.size > MAX_WATCHED_ORIGINS) {
      const [oldest = ""] = this.#origins.keys();
      this.#origins.delete(oldest);
    }
    row.lowest = Math.min(row.lowest, number);
    row.hasHistory ||= isHistory;
    if (number > row.highest) {
      row.missingNew += number - row.highest - 1;
      row.highest = number;
    } else if (number > row.marked) row.missingNew--;
    else if (number > row.settled) row.missingOld--;
  }

  /** Returns how many messages of each origin have been missing since before the previous sweep. */
  sweep(): Map<string, number> {
    const lost = new Map<string, number>();
    for (const [origin, row] of this.#origins) {
      if (row.hasHistory && row.settled === 0) row.missingOld -= row.lowest - 1;
      if (row.missingOld > 0) lost.set(origin, row.missingOld);
      row.settled = row.marked;
      row.marked = row.highest;
      row.missingOld = row.missingNew;
      row.missingNew = 0;
    }
    return lost;
  }
}

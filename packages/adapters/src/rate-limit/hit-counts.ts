/**
 * What all instances have counted of each key, at an instance that counts it for them.
 *
 *     key "10.0.0.1"    run of web-1: 12 hits    run of web-2: 30 hits    ──▶ 42 hits until the window ends
 *
 * A report replaces the one before it of the same run, so it can arrive twice. The hits of a dead run stay until the window ends.
 *
 * A window that grows can outlast what a run knows of it. Then the run counts from 1 again, and its earlier hits stay in the total.
 * @module
 */
import { grownMs, LONGEST_MS } from "./window-growth.ts";
import type { GrowthReport } from "./window-growth.ts";

/** Hits of a key in its present window. */
export interface Hits {
  readonly total: number;
  /** Until the window ends. */
  readonly leftMs: number;
}

/** Of one key and one run: its hits in the present window, and how long that lasts. Older instances ignore `growth`. */
export type Report = readonly [key: string, hits: number, leftMs: number, growth?: GrowthReport];

/** What another run has reported, handed on. */
export type Copy = readonly [
  run: string,
  key: string,
  hits: number,
  leftMs: number,
  reported?: Reported,
];

/** The last report of a run whose window may grow. */
interface Reported {
  readonly begunAt: number;
  readonly hits: number;
}

interface Count {
  readonly hits: number;
  readonly endsAt: number;
  readonly reported?: Reported | undefined;
}

/** Keys that are remembered. Of more, the oldest is forgotten. */
const MOST_KEYS = 1_000_000;

export class HitCounts {
  readonly #now: () => number;
  /** By key and run. */
  readonly #rows = new Map<string, Map<string, Count>>();

  constructor(now: () => number) {
    this.#now = now;
  }

  keys(): Iterable<string> {
    return this.#rows.keys();
  }

  /** Takes a report, and returns the hits of all runs. A run that is new to a window joins it. */
  take(run: string, [key, hits, leftMs, growth]: Report): Hits {
    const now = this.#now();
    const row = this.#rowOf(key);
    if (growth !== undefined) return takeGrowing(row, run, { hits, leftMs, growth, now });
    const end = endOf(row, now);
    const ownEnd = end === 0 ? now + leftMs : Math.min(end, now + leftMs);
    if (hits !== 0) row.set(run, { hits, endsAt: ownEnd });
    // A run that has forgotten a window which has grown only asks.
    else if (row.get(run)?.reported === undefined) row.delete(run);
    return { total: totalOf(row, now), leftMs: leftOf(hits === 0 ? end : ownEnd, now) };
  }

  /** What all runs have reported of a key. */
  copiesOf(key: string): Copy[] {
    const now = this.#now();
    const row = [...(this.#rows.get(key) ?? [])].filter(([, { endsAt }]) => endsAt > now);
    return row.map(([run, { hits, endsAt, reported }]) => {
      return reported ? [run, key, hits, endsAt - now, reported] : [run, key, hits, endsAt - now];
    });
  }

  /** Takes what a run has reported to another instance. What it has reported here is newer. */
  adopt([run, key, hits, leftMs, reported]: Copy): void {
    const row = this.#rowOf(key);
    const endsAt = this.#now() + leftMs;
    const known = row.get(run);
    if (known === undefined) row.set(run, { hits, endsAt, reported });
    else if (known.reported !== undefined && reported !== undefined) {
      const later = Math.max(0, hitsSince(reported, known.reported));
      const newest = later > 0 ? known.reported : reported;
      row.set(run, {
        hits: hits + later,
        endsAt: Math.max(endsAt, known.endsAt),
        reported: newest,
      });
    }
  }

  forget(key: string): void {
    this.#rows.delete(key);
  }

  /** Removes windows that are over. */
  sweep(): void {
    const now = this.#now();
    for (const [key, row] of this.#rows) {
      for (const [run, { endsAt }] of row) if (endsAt <= now) row.delete(run);
      if (row.size === 0) this.#rows.delete(key);
    }
  }

  #rowOf(key: string): Map<string, Count> {
    const known = this.#rows.get(key);
    if (known !== undefined) return known;
    if (this.#rows.size >= MOST_KEYS) {
      const [oldest = ""] = this.#rows.keys();
      this.#rows.delete(oldest);
    }
    const row = new Map<string, Count>();
    this.#rows.set(key, row);
    return row;
  }
}

/** Takes a report of a window that may grow. Here this instance decides when the window ends, not the run. */
function takeGrowing(
  row: Map<string, Count>,
  run: string,
  report: { hits: number; leftMs: number; growth: GrowthReport; now: number },
): Hits {
  const { hits, leftMs, growth, now } = report;
  const { begunAt, ageMs, windowMs } = growth;
  const known = row.get(run);
  const reported = { begunAt, hits };
  const more = hitsSince(known?.reported, reported);
  let end = endOf(row, now);
  if (end === 0 && more <= 0) return { total: 0, leftMs: 0 };
  if (end === 0) end = known === undefined ? now + leftMs : now - ageMs + windowMs;
  const before = known !== undefined && known.endsAt > now ? known.hits : 0;
  const isOld = known?.reported !== undefined && known.reported.begunAt > begunAt;
  if (!isOld) row.set(run, { hits: Math.max(0, before + more), endsAt: end, reported });
  const total = totalOf(row, now);
  // Counted from the last hit, so that a report which comes twice changes nothing.
  end = Math.max(end, now - ageMs + grownMs(total, growth));
  for (const [other, count] of row)
    if (count.endsAt > now) row.set(other, { ...count, endsAt: end });
  return { total, leftMs: leftOf(end, now) };
}

/** Hits that a run has counted between two reports. */
function hitsSince(before: Reported | undefined, after: Reported): number {
  if (before === undefined || before.begunAt < after.begunAt) return after.hits;
  return before.begunAt === after.begunAt ? after.hits - before.hits : 0;
}

/** When the present window ends; 0 if there is none. */
function endOf(row: ReadonlyMap<string, Count>, now: number): number {
  let end = 0;
  for (const { endsAt } of row.values()) if (endsAt > now) end = Math.max(end, endsAt);
  return end;
}

function totalOf(row: ReadonlyMap<string, Count>, now: number): number {
  let total = 0;
  for (const { hits, endsAt } of row.values()) if (endsAt > now) total += hits;
  return total;
}

/** Rounded up, the error of a sum would make 60,001 of 60,000. */
function leftOf(end: number, now: number): number {
  return Math.min(LONGEST_MS, Math.max(0, Math.round(end - now)));
}

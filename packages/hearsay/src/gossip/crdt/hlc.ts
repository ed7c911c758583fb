/**
 * The hybrid logical clock of Kulkarni, Demirbas, Madappa, Avva and Leone (2014): timestamps
 * ("stamps") that respect causality and stay close to the wall clock.
 *
 *     stamp    ┌────────── ms since 1970: 42 bits ──────────┬─ count: 11 bits ─┐      one safe integer
 *
 *     tick     max(last + 1, wall)                     own: greater than all that were seen
 *     observe  last = max(last, theirs)                received: unless it is too far ahead of the wall clock
 *
 * The count overflows into the next millisecond after 2,048 stamps. If the wall clock goes back,
 * stamps keep increasing by their count until it has caught up. A stamp that is more than
 * `maxDriftMs` ahead of both the wall clock and all seen stamps is refused and does not advance the
 * clock, so one replica with a wrong clock cannot move the clocks of the others.
 * @module
 */
import { checkInteger, MINUTE_MS, option, optionTable } from "../../core/kernel/index.ts";
import type { OptionTable } from "../../core/kernel/index.ts";
import type { DeletedKeys } from "./row-table.ts";

/** Stamps of one millisecond. A safe integer has 11 bits beside the 42 of the time. */
const STAMPS_PER_MS = 2048;
/** The year 2109, where the bits end. */
const LAST_MS = 4_398_046_511_103;

/**
 * The upper bound of stamps, in the year 2100. Beyond it, the clock would soon run out of stamps.
 */
export const LAST_STAMP: number = stampOf(4_102_444_800_000);

/** Times of a row besides its stamp, in ms since 1970. */
export interface RowTimes {
  /** When the row arrived at this replica, if its stamp does not show when it was written. */
  readonly arrived?: number | undefined;
  /** When the row's value expires. */
  readonly expires?: number | undefined;
}

/** The stamp and the times of a row. */
export interface AgedRow extends RowTimes {
  /** A stamp. */
  readonly order: number;
}

/** Options of `HybridClock`. */
export interface HybridClockOptions {
  /**
   * How far another node's stamp may be ahead of the wall clock. Choose more than the clock skew in
   * the cluster, and less than you are willing to wait after a clock was wrong.
   * @default 60000
   */
  readonly maxDriftMs?: number;
}

/** Clocks with NTP differ by far less than a minute. */
export const HYBRID_CLOCK_OPTIONS: OptionTable<Required<HybridClockOptions>> = optionTable({
  maxDriftMs: option.integer<number>(0, LAST_MS, MINUTE_MS),
});

/**
 * Combines `ms` since 1970 and a count within that millisecond into one number with the same order
 * as the pair.
 */
export function stampOf(ms: number, count = 0): number {
  return ms * STAMPS_PER_MS + count;
}

/** The wall time of a stamp, in ms since 1970. */
export function stampMs(stamp: number): number {
  return Math.floor(stamp / STAMPS_PER_MS);
}

/**
 * The highest stamp of these rows. Stamps in the future are ignored, so that they do not advance
 * the clock.
 */
export function latestStamp(rows: readonly AgedRow[]): number {
  return rows.reduce((last, { order, arrived }) => {
    return arrived === undefined ? Math.max(last, order) : last;
  }, 0);
}

/** The times of a row that has them. */
export function timesOf(arrived?: number, expires?: number): RowTimes | undefined {
  if (arrived === undefined) return expires === undefined ? undefined : { expires };
  return expires === undefined ? { arrived } : { arrived, expires };
}

/** Keys that are looked at to find a middle age. The median is then right within a few percent. */
const SAMPLES = 1000;

/** The median age of these keys, estimated from a sample; 0 if there are no keys. */
export function middleAge(keys: DeletedKeys, ageOf: (key: string) => number | undefined): number {
  const ages: number[] = [];
  const step = Math.max(1, Math.floor(keys.size / SAMPLES));
  for (const key of keys.every?.(step) ?? [...keys].filter((_, i) => i % step === 0)) {
    const age = ageOf(key);
    if (age !== undefined) ages.push(age);
  }
  return ages.sort((a, b) => a - b)[ages.length >> 1] ?? 0;
}

/** The count of a stamp among those of the same millisecond. */
export function stampCount(stamp: number): number {
  return stamp % STAMPS_PER_MS;
}

/** A hybrid logical clock: its stamps follow wall time, and never go back. */
export class HybridClock {
  readonly maxDriftMs: number;
  #last = 0;
  #refused = 0;

  /** @throws HearsayError `ERR_OPTION` */
  constructor({ maxDriftMs }: HybridClockOptions = {}) {
    this.maxDriftMs = HYBRID_CLOCK_OPTIONS.resolve({ maxDriftMs }).maxDriftMs;
  }

  /** The greatest stamp made or observed. */
  get last(): number {
    return this.#last;
  }

  /** Stamps that were too far ahead. */
  get refused(): number {
    return this.#refused;
  }

  /**
   * How far this clock is ahead of the wall clock, in ms. The value is large if the wall clock has
   * gone back.
   */
  aheadMs(wallMs: number): number {
    return Math.max(0, stampMs(this.#last) - wallMs);
  }

  /**
   * A new stamp, greater than any before.
   * @throws HearsayError `ERR_OPTION` `wallMs` is not a time in this century.
   */
  tick(wallMs: number): number {
    const ms = Math.floor(wallMs);
    checkInteger("wallMs", ms, 0, LAST_MS - 1);
    this.#last = Math.max(this.#last + 1, stampOf(ms));
    return this.#last;
  }

  /**
   * Returns a stamp that is greater than the stamp of the replaced write. If the new stamp is in
   * the future, `arrived` is the current time.
   */
  tickAfter(replaced: number, wallMs: number): Pick<AgedRow, "order" | "arrived"> {
    return this.#after(this.tick(wallMs), replaced, wallMs);
  }

  /** What `tickAfter` would return. The clock stays as it is. */
  peekAfter(replaced: number, wallMs: number): Pick<AgedRow, "order" | "arrived"> {
    return this.#after(Math.max(this.#last + 1, stampOf(Math.floor(wallMs))), replaced, wallMs);
  }

  #after(stamp: number, replaced: number, wallMs: number): Pick<AgedRow, "order" | "arrived"> {
    const order = Math.max(stamp, replaced + 1);
    const isAhead = stampMs(order) > wallMs + this.maxDriftMs;
    return isAhead ? { order, arrived: Math.floor(wallMs) } : { order };
  }

  /** Advances the clock to a received stamp. Returns false if the stamp is too far ahead. */
  observe(stamp: number, wallMs: number): boolean {
    if (stampMs(stamp) > Math.max(wallMs, stampMs(this.#last)) + this.maxDriftMs) {
      this.#refused++;
      return false;
    }
    if (stamp > this.#last) this.#last = stamp;
    return true;
  }

  /**
   * The time from which a row's age counts, in ms since 1970: its write time, or its expiry time if
   * that is later. If the stamp is still too far ahead of the wall clock, the row's arrival time is
   * used instead.
   */
  ageOf({ order, arrived = 0, expires = 0 }: AgedRow, wallMs: number): number {
    const written = stampMs(order);
    // A writer whose clock is behind takes its own stamp for one from the future, and notes too early a time.
    const isAhead = arrived > 0 && written > wallMs + this.maxDriftMs;
    return Math.max(isAhead ? arrived : Math.max(written, arrived), expires);
  }

  /**
   * Whether a stamp was made since `sinceMs`. A stamp that is too far ahead of the wall clock can
   * be of any age.
   */
  isRecent(stamp: number, sinceMs: number, wallMs: number): boolean {
    const written = stampMs(stamp);
    return written >= sinceMs && written <= wallMs + this.maxDriftMs;
  }

  /** Returns the stamp to save, from which a restored clock continues. */
  save(): number {
    return this.#last;
  }

  /** Continues after the latest saved stamp. */
  restore(last: number): void {
    this.#last = Math.max(this.#last, last);
  }
}

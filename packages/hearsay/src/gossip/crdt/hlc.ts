/**
 * The hybrid logical clock of Kulkarni, Demirbas, Madappa, Avva and Leone (2014): timestamps
 * ("stamps") that respect causality and stay close to the wall clock.
 *
 *     stamp    ┌────────── ms since 1970: 42 bits ──────────┬─ count: 11 bits ─┐  one safe integer
 *
 *     tick     last = max(last + 1, wall)   a local stamp is greater than all stamps seen so far
 *     observe  last = max(last, received)   unless the stamp is too far ahead of the wall clock
 *
 * The count overflows into the next millisecond after 2,048 stamps. If the wall clock goes back,
 * stamps keep increasing by their count until the wall clock has caught up. A stamp that is more
 * than `maxDriftMs` ahead of both the wall clock and all seen stamps is refused and does not
 * advance the clock, so one replica with a wrong clock cannot move the clocks of the other
 * replicas.
 * @module
 */
import { checkInteger, MINUTE_MS, option, optionTable } from "../../core/kernel/index.ts";
import type { OptionTable } from "../../core/kernel/index.ts";
import type { DeletedKeys } from "./row-table.ts";

/**
 * The number of stamps per millisecond. A safe integer has 11 bits left after the 42 bits of the
 * time.
 */
const STAMPS_PER_MS = 2048;
/** The greatest time that fits in 42 bits, which is in the year 2109. */
const LAST_MS = 4_398_046_511_103;

/**
 * The upper bound of stamps, in the year 2100. Beyond it, the clock would soon run out of stamps.
 */
export const LAST_STAMP: number = stampOf(4_102_444_800_000);

/** The times that a row has in addition to its stamp, in ms since 1970. */
export interface RowTimes {
  /**
   * The time at which the row arrived at this replica, if its stamp does not show when it was
   * written.
   */
  readonly arrived?: number | undefined;
  /** The time at which the row's value expires. */
  readonly expires?: number | undefined;
}

/** The stamp and the times of a row. */
export interface AgedRow extends RowTimes {
  /** The row's stamp from the hybrid logical clock. */
  readonly order: number;
}

/** Options of `HybridClock`. */
export interface HybridClockOptions {
  /**
   * How far another node's stamp may be ahead of the wall clock, in milliseconds. Choose more than
   * the clock skew in the cluster, and less than the time you are willing to wait for recovery
   * after a clock was wrong.
   * @default 60000
   */
  readonly maxDriftMs?: number;
}

/** The default is generous, because clocks that use NTP differ by far less than a minute. */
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
 * Returns the highest stamp of these rows. Stamps in the future are ignored, so that they do not
 * advance the clock.
 */
export function latestStamp(rows: readonly AgedRow[]): number {
  return rows.reduce((last, { order, arrived }) => {
    return arrived === undefined ? Math.max(last, order) : last;
  }, 0);
}

/** Returns the given times as `RowTimes`, or `undefined` if neither time is set. */
export function timesOf(arrived?: number, expires?: number): RowTimes | undefined {
  if (arrived === undefined) return expires === undefined ? undefined : { expires };
  return expires === undefined ? { arrived } : { arrived, expires };
}

/**
 * The number of keys that are sampled to estimate the median age. The estimate is then accurate to
 * within a few percent.
 */
const SAMPLES = 1000;

/** Returns the median age of these keys, estimated from a sample, or 0 if there are no keys. */
export function middleAge(keys: DeletedKeys, ageOf: (key: string) => number | undefined): number {
  const ages: number[] = [];
  const step = Math.max(1, Math.floor(keys.size / SAMPLES));
  for (const key of keys.every?.(step) ?? [...keys].filter((_, i) => i % step === 0)) {
    const age = ageOf(key);
    if (age !== undefined) ages.push(age);
  }
  return ages.sort((a, b) => a - b)[ages.length >> 1] ?? 0;
}

/** Returns the logical count of a stamp, which orders the stamps of the same millisecond. */
export function stampCount(stamp: number): number {
  return stamp % STAMPS_PER_MS;
}

/** A hybrid logical clock: its stamps follow wall time, and never go back. */
export class HybridClock {
  readonly maxDriftMs: number;
  #last = 0;
  #refused = 0;

  /** @throws HearsayError `ERR_OPTION` */
  constructor(options: HybridClockOptions = {}) {
    this.maxDriftMs = HYBRID_CLOCK_OPTIONS.resolve(options).maxDriftMs;
  }

  /** The greatest stamp that this clock has created or observed. */
  get last(): number {
    return this.#last;
  }

  /** The number of stamps that were refused because they were too far ahead. */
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
   * Returns a new stamp that is greater than all earlier stamps.
   * @throws HearsayError `ERR_OPTION` if `wallMs` is negative or beyond the year 2109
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

  /** Returns what `tickAfter` would return, without advancing the clock. */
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
   * Returns the time from which a row's age is measured, in ms since 1970: its write time, or its
   * expiry time if that is later. If the stamp is still too far ahead of the wall clock, the row's
   * arrival time is used instead.
   */
  ageOf({ order, arrived = 0, expires = 0 }: AgedRow, wallMs: number): number {
    const written = stampMs(order);
    // A writer whose clock is behind mistakes its own stamp for a future one, and records an
    // arrival time that is too early. So use `arrived` alone only while the stamp is still ahead.
    const isAhead = arrived > 0 && written > wallMs + this.maxDriftMs;
    return Math.max(isAhead ? arrived : Math.max(written, arrived), expires);
  }

  /**
   * Whether a stamp was created at or after `sinceMs`. A stamp that is too far ahead of the wall
   * clock does not count as recent, because it can be of any age.
   */
  isRecent(stamp: number, sinceMs: number, wallMs: number): boolean {
    const written = stampMs(stamp);
    return written >= sinceMs && written <= wallMs + this.maxDriftMs;
  }

  /** Returns the stamp to save, from which a restored clock continues. */
  save(): number {
    return this.#last;
  }

  /** Restores the clock, so that it continues after the saved stamp. */
  restore(last: number): void {
    this.#last = Math.max(this.#last, last);
  }
}

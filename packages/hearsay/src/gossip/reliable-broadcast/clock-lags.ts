/**
 * Records which messages were stamped by a clock that has jumped forward since.
 *
 * Such a message looks older than it is. A node that started before the message was published, but
 * knows only the later time, would take the message for history and not report its loss.
 * @module
 */

/** The message with `stamp` was published at `stamp + ticks` on today's clock. */
export interface ClockLag {
  readonly stamp: number;
  readonly ticks: number;
}

/** Sorted by falling `ticks` and rising time of publication, so that no lag covers another. */
export type ClockLags = readonly ClockLag[];

/** The number of clock jumps that a summary describes. Beyond the limit, two jumps are merged. */
export const MAX_CLOCK_LAGS = 4;

export const NO_LAGS: ClockLags = [];

export function publishedAt({ stamp, ticks }: ClockLag): number {
  return stamp + ticks;
}

/** Returns `lags` itself if it already covers `lag`. */
export function withLag(lags: ClockLags, lag: ClockLag): ClockLags {
  if (lags.some((known) => covers(known, lag))) return lags;
  const all = [...lags.filter((known) => !covers(lag, known)), lag];
  all.sort((a, b) => b.ticks - a.ticks);
  if (all.length <= MAX_CLOCK_LAGS) return all;
  // Merge the two most similar lags into a lag that covers both.
  const gaps = all.slice(1).map(({ ticks }, i) => (all[i] as ClockLag).ticks - ticks);
  const index = gaps.indexOf(Math.min(...gaps));
  const { ticks } = all[index] as ClockLag;
  return all.toSpliced(index, 2, { stamp: publishedAt(all[index + 1] as ClockLag) - ticks, ticks });
}

function covers(lag: ClockLag, other: ClockLag): boolean {
  return lag.ticks >= other.ticks && publishedAt(lag) >= publishedAt(other);
}

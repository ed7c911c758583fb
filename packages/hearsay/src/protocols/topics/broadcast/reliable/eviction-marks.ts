/**
 * When the evicted messages of a publisher were published, in a few segments of consecutive numbers.
 *
 * A node that lacks evicted messages needs these times, because only messages from after its start
 * are a loss. Recent segments are short and old segments are long, and a long silence stays a border.
 * @see Datar et al. 2002, Maintaining Stream Statistics over Sliding Windows (exponential histograms)
 * @module
 */

/** The messages after those of the previous mark, up to the number `last`. */
export interface EvictionMark {
  readonly last: number;
  readonly firstStamp: number;
  readonly lastStamp: number;
}

export type EvictionMarks = readonly EvictionMark[];

/** Segments that describe a publisher's evicted messages. Beyond the limit, two segments are merged. */
export const MAX_MARKS = 8;

export const NO_MARKS: EvictionMarks = [];

/** The highest number that was evicted, or 0. */
export function floorOf(marks: EvictionMarks): number {
  return marks[marks.length - 1]?.last ?? 0;
}

export function withEviction(marks: EvictionMarks, number: number, stamp: number): EvictionMarks {
  const latest = marks[marks.length - 1];
  if (latest !== undefined && number <= latest.last) return marks;
  const result = marks.slice();
  if (latest !== undefined && stamp <= latest.lastStamp) {
    result[result.length - 1] = {
      last: number,
      firstStamp: latest.firstStamp,
      lastStamp: latest.lastStamp,
    };
    return result;
  }
  result.push({ last: number, firstStamp: stamp, lastStamp: stamp });
  if (result.length > MAX_MARKS) mergeClosest(result, stamp);
  return result;
}

/** The highest evicted number that is certainly older than `stamp`, or 0. */
export function lastBefore(marks: EvictionMarks, stamp: number): number {
  return marks.findLast(({ lastStamp }) => lastStamp < stamp)?.last ?? 0;
}

/** The highest evicted number that may be older than `stamp`, or 0. */
export function lastPerhapsBefore(marks: EvictionMarks, stamp: number): number {
  return marks.findLast(({ firstStamp }) => firstStamp < stamp)?.last ?? 0;
}

/** An upper bound of the stamp of an evicted number. */
export function stampOf(marks: EvictionMarks, number: number): number {
  return marks.find(({ last }) => last >= number)?.lastStamp ?? 0;
}

/** Merges the two neighbours whose common span is shortest in relation to their age. */
function mergeClosest(marks: EvictionMark[], newest: number): void {
  const merged = (i: number): EvictionMark => {
    const { last, lastStamp } = marks[i + 1] as EvictionMark;
    return { last, firstStamp: (marks[i] as EvictionMark).firstStamp, lastStamp };
  };
  const costs = marks.slice(1).map((_, i) => {
    const { firstStamp, lastStamp } = merged(i);
    return (lastStamp - firstStamp) / (newest - lastStamp + 1);
  });
  const cheapest = costs.indexOf(Math.min(...costs));
  marks.splice(cheapest, 2, merged(cheapest));
}

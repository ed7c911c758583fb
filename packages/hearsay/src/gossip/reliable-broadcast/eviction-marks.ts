/**
 * Records when the evicted messages of a publisher were published, as a few segments of consecutive
 * sequence numbers. Each segment is called a _mark_.
 *
 * A node that lacks evicted messages needs these times, because a message counts as lost only if it
 * was published after the node started. Recent segments are short and old segments are long, and a
 * long pause between messages remains a segment boundary.
 * @see Datar et al. 2002, Maintaining Stream Statistics over Sliding Windows (exponential
 * histograms)
 * @module
 */
import { clipped, eachRange, highestOf, NO_RANGES, span, union, without } from "./number-ranges.ts";
import type { Ranges } from "./number-ranges.ts";

/** The messages from `first` to `last` have stamps from `firstStamp` to `lastStamp`. */
export interface EvictionMark {
  readonly first: number;
  readonly last: number;
  readonly firstStamp: number;
  readonly lastStamp: number;
}

/** A list of disjoint marks, sorted by sequence number. */
export type EvictionMarks = readonly EvictionMark[];

/**
 * The number of segments that describe a publisher's evicted messages. Beyond the limit, two
 * segments are merged.
 */
export const MAX_MARKS = 16;
/**
 * The weight of a pause between two segments in the cost of merging them. A high weight keeps long
 * pauses as segment boundaries.
 */
const SILENCE_WEIGHT = 16;

export const NO_MARKS: EvictionMarks = [];

/** Creates a mark for consecutive messages that all have the same stamp. */
export function markOf(first: number, last: number, stamp: number): EvictionMark {
  return { first, last, firstStamp: stamp, lastStamp: stamp };
}

export function numbersOf(marks: EvictionMarks): Ranges {
  return marks.reduce((all, { first, last }) => union(all, span(first, last)), NO_RANGES);
}

export function withEviction(marks: EvictionMarks, number: number, stamp: number): EvictionMarks {
  const latest = marks[marks.length - 1];
  // The common case, which runs for each message of a busy topic.
  if (latest?.last === number - 1 && latest.lastStamp === stamp) {
    const { first, firstStamp } = latest;
    const extended = marks.slice();
    extended[marks.length - 1] = { first, last: number, firstStamp, lastStamp: stamp };
    return extended;
  }
  if (number > (latest?.last ?? 0)) return thinned([...marks, markOf(number, number, stamp)]);
  return withMarksOf(marks, [markOf(number, number, stamp)], [number, number]);
}

/** Returns `marks` extended by the parts of `others` that describe the given sequence numbers. */
export function withMarksOf(
  marks: EvictionMarks,
  others: EvictionMarks,
  numbers: Ranges,
): EvictionMarks {
  const all = [...marks];
  for (const other of others) {
    const described = clipped(numbers, other.first, other.last);
    const hull = span(described[0] ?? 1, highestOf(described));
    eachRange(without(hull, numbersOf(all)), (first, last) => all.push({ ...other, first, last }));
  }
  return thinned(all.sort((a, b) => a.first - b.first));
}

/** Returns the highest evicted sequence number that is certainly older than `stamp`, or 0. */
export function lastBefore(marks: EvictionMarks, stamp: number): number {
  return marks.findLast(({ lastStamp }) => lastStamp < stamp)?.last ?? 0;
}

/** Returns the highest evicted sequence number that may be older than `stamp`, or 0. */
export function lastPerhapsBefore(marks: EvictionMarks, stamp: number): number {
  return marks.findLast(({ firstStamp }) => firstStamp < stamp)?.last ?? 0;
}

/** Returns an upper bound for the stamp of the evicted message with this sequence number. */
export function latestStampOf(marks: EvictionMarks, number: number): number {
  return marks.find(({ last }) => last >= number)?.lastStamp ?? 0;
}

/**
 * Merges adjacent marks until at most `MAX_MARKS` remain. Each step merges the pair whose combined
 * time span is shortest relative to its age.
 */
function thinned(marks: EvictionMark[]): EvictionMarks {
  while (marks.length > MAX_MARKS) {
    const newest = (marks.at(-1) as EvictionMark).lastStamp;
    let index = 0;
    let minCost = Infinity;
    for (let i = 0; i < marks.length - 1; i++) {
      const before = marks[i] as EvictionMark;
      const after = marks[i + 1] as EvictionMark;
      const silence = Math.max(0, after.firstStamp - before.lastStamp);
      const age = Math.max(0, newest - after.lastStamp) + 1;
      const cost = (after.lastStamp - before.firstStamp + SILENCE_WEIGHT * silence) / age;
      if (cost >= minCost) continue;
      index = i;
      minCost = cost;
    }
    const before = marks[index] as EvictionMark;
    const after = marks[index + 1] as EvictionMark;
    marks.splice(index, 2, {
      first: before.first,
      last: after.last,
      firstStamp: Math.min(before.firstStamp, after.firstStamp),
      lastStamp: Math.max(before.lastStamp, after.lastStamp),
    });
  }
  return marks;
}

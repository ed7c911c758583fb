/**
 * Sets of sequence numbers as sorted, disjoint ranges: `[1, 7, 9, 9]` is 1 to 7, and 9.
 * @module
 */

/** A flat list of ranges, `[first, last, first, last, …]`, with a gap between any two ranges. */
export type Ranges = readonly number[];

export const NO_RANGES: Ranges = [];

/**
 * Returns the numbers from `first` to `last`. The set is empty if `first` is greater than `last`.
 */
export function span(first: number, last: number): Ranges {
  return first <= last ? [first, last] : NO_RANGES;
}

export function eachRange(ranges: Ranges, visit: (first: number, last: number) => void): void {
  for (let i = 0; i < ranges.length; i += 2) visit(ranges[i] as number, ranges[i + 1] as number);
}

export function countOf(ranges: Ranges): number {
  let count = 0;
  eachRange(ranges, (first, last) => (count += last - first + 1));
  return count;
}

/** Returns the highest number, or 0 if the set is empty. */
export function highestOf(ranges: Ranges): number {
  return ranges[ranges.length - 1] ?? 0;
}

export function includes(ranges: Ranges, number: number): boolean {
  // Search from the end, because most lookups are for recent numbers.
  for (let i = ranges.length - 2; i >= 0; i -= 2) {
    if (number >= (ranges[i] as number)) return number <= (ranges[i + 1] as number);
  }
  return false;
}

/** The numbers of `ranges` from `lowest` to `highest`. */
export function clipped(ranges: Ranges, lowest: number, highest: number): Ranges {
  const result: number[] = [];
  eachRange(ranges, (first, last) => {
    result.push(...span(Math.max(first, lowest), Math.min(last, highest)));
  });
  return result;
}

export function union(a: Ranges, b: Ranges): number[] {
  const result: number[] = [];
  for (let i = 0, j = 0; i < a.length || j < b.length;) {
    const takesA = j === b.length || (i < a.length && (a[i] as number) <= (b[j] as number));
    const first = (takesA ? a[i++] : b[j++]) as number;
    const last = (takesA ? a[i++] : b[j++]) as number;
    if (result.length === 0 || first > highestOf(result) + 1) result.push(first, last);
    else result[result.length - 1] = Math.max(last, highestOf(result));
  }
  return result;
}

/** The numbers of `ranges` that are not in `others`. */
export function without(ranges: Ranges, others: Ranges): Ranges {
  const result: number[] = [];
  let j = 0;
  eachRange(ranges, (first, last) => {
    let next = first;
    while (j < others.length && (others[j + 1] as number) < next) j += 2;
    for (let k = j; k < others.length && (others[k] as number) <= last; k += 2) {
      result.push(...span(next, (others[k] as number) - 1));
      next = (others[k + 1] as number) + 1;
    }
    result.push(...span(next, last));
  });
  return result;
}

export function intersection(a: Ranges, b: Ranges): Ranges {
  return without(a, without(a, b));
}

/** Whether a list from the network is in the canonical form and does not contain the number 0. */
export function areRanges(list: readonly number[]): boolean {
  const isInOrder = (number: number, i: number): boolean =>
    number >= (list[i - 1] ?? -1) + (i % 2 === 0 ? 2 : 0);
  return list.length % 2 === 0 && list.every(isInOrder);
}

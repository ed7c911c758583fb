/**
 * The bounds on costs. One expensive seed earns no rule in a protocol, so a campaign bounds the
 * median of its histories tightly, and the worst history loosely.
 * @module
 */

export const BOUNDS: Readonly<Record<string, { readonly median: number; readonly worst: number }>> =
  {
    "crossings of a slow line": { median: 1.3, worst: 4 },
    "failover of a job, ms": { median: 7000, worst: 13_000 },
    "delay of a write, latencies": { median: 2, worst: 300 },
    "delay of a message, latencies": { median: 2, worst: 300 },
    "delay of a rumor, ms": { median: 600, worst: 15_000 },
  };

/** With fewer histories, a median says little. */
const FEWEST_HISTORIES = 5;

export function medianOf(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN;
}

/** @param histories the samples of each history that has any */
export function* exceededBounds(
  name: string,
  histories: readonly (readonly number[])[],
): Iterable<string> {
  const bound = BOUNDS[name] as (typeof BOUNDS)[string];
  const [median, worst] = [medianOf(histories.map(medianOf)), Math.max(...histories.flat())];
  if (histories.length >= FEWEST_HISTORIES && median > bound.median) {
    yield `${name}: the median of ${histories.length} histories is ${median.toFixed(2)}, above ${bound.median}`;
  }
  if (worst > bound.worst)
    yield `${name}: the worst case is ${worst.toFixed(2)}, above ${bound.worst}`;
}

/**
 * Runs many writes in batches, because a map limits the number of writes that await replication.
 * @module
 */

/** The batch size, which is large enough to hide the round-trip latency. */
const WRITES_AT_ONCE = 1000;

/** Resolves with the results in the order of the items. */
export async function inBatches<T, R>(
  items: readonly T[],
  work: (item: T) => Promise<R>,
  size: number = WRITES_AT_ONCE,
): Promise<R[]> {
  const results: R[] = [];
  for (let first = 0; first < items.length; first += size) {
    results.push(...(await Promise.all(items.slice(first, first + size).map(work))));
  }
  return results;
}

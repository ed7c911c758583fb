/**
 * The causal history of an `ORMap` write: for each replica, the latest write that it replaces.
 *
 * If many short-lived processes write one key, the list would name them all. A node therefore omits
 * the writes that it can recognise as deleted anyway, because it has seen them and no longer stores
 * them.
 * @see docs/protocols/maps.md#deletions
 * @module
 */
import type { Row } from "./delta-crdt.ts";
import type { Dot } from "./dots.ts";
import { stampMs } from "./hlc.ts";

/** A write that a later write replaces. */
export interface ReplacedWrite extends Dot {
  /**
   * An upper bound on the write's time, in seconds since 1970. It is present only in long lists.
   */
  readonly at?: number | undefined;
}

type ListingRow = Row<{ readonly after: readonly ReplacedWrite[] }>;

/**
 * This many writes are listed regardless of their age, so lists up to this length need no times.
 */
export const KEPT_AFTER = 16;
/**
 * The number of earlier writes that one write lists in a set or an observed-remove map. Beyond the
 * limit, the oldest writes are omitted.
 */
export const MAX_RECENT_AFTER = 1024;

/**
 * Returns the latest write of each replica among a key's rows and the writes that they list, sorted
 * by replica.
 */
export function allReplaced(siblings: readonly ListingRow[]): Dot[] {
  return withoutTimes(latestOfEach(siblings));
}

/** Like `allReplaced`, but omits old writes. The rows themselves are always listed. */
export function recentlyReplaced(
  siblings: readonly ListingRow[],
  isRecent: (ms: number) => boolean,
): ReplacedWrite[] {
  const all = latestOfEach(siblings);
  if (all.length <= KEPT_AFTER) return withoutTimes(all);
  const writers = new Set(siblings.map(({ replica }) => replica));
  const earlier = all.filter(({ replica }) => !writers.has(replica));
  const kept = earlier
    .sort((a, b) => b.at - a.at)
    .filter(({ at }, place) => place < KEPT_AFTER || isRecent(1000 * at))
    .slice(0, MAX_RECENT_AFTER - writers.size);
  return byReplica([...kept, ...all.filter(({ replica }) => writers.has(replica))]);
}

/** Returns the sequence number of a replica in a sorted list, or 0 if the replica is not listed. */
export function numberOf(after: readonly Dot[], replica: string): number {
  let low = 0;
  let high = after.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((after[middle] as Dot).replica < replica) low = middle + 1;
    else high = middle;
  }
  const found = after[low];
  return found?.replica === replica ? found.number : 0;
}

export function isAscending(after: readonly Dot[]): boolean {
  return after.every(({ replica }, i) => i === 0 || (after[i - 1] as Dot).replica < replica);
}

type TimedWrite = Dot & { readonly at: number };

function latestOfEach(siblings: readonly ListingRow[]): TimedWrite[] {
  const latest = new Map<string, TimedWrite>();
  for (const row of siblings) {
    const rowAt = Math.ceil(stampMs(row.order) / 1000);
    const writes: ReplacedWrite[] = [...(row.value?.after ?? []), row];
    for (const { replica, number, at = rowAt } of writes) {
      if (number > (latest.get(replica)?.number ?? 0)) latest.set(replica, { replica, number, at });
    }
  }
  return [...latest.values()];
}

function withoutTimes(writes: readonly TimedWrite[]): Dot[] {
  return byReplica(writes.map(({ replica, number }) => ({ replica, number })));
}

function byReplica<W extends Dot>(writes: W[]): W[] {
  return writes.sort((a, b) => (a.replica < b.replica ? -1 : 1));
}

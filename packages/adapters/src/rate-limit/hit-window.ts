/**
 * The hits of one client in one window, as a CRDT: copies can be merged in any order and any number
 * of times.
 *
 *     window 12:00:00 to 12:01:00    web-1: 12 hits, 2 refunds    web-2: 30 hits    ──▶ 40 hits
 *
 * The counters of a window only grow, so a merge takes the maximum of each. A reset is an empty
 * window that supersedes all earlier windows. An outdated copy can therefore never undo a refund or
 * a reset.
 *
 * Times are readings of the `WindowClock`, not durations, because a copy that arrives late must not
 * extend its window.
 * @module
 */

/** Hits and refunds that one store has counted since it was created. */
export type Share = readonly [run: string, hits: number, refunds: number];

export interface HitWindow {
  readonly begunAt: number;
  /** The end of the window, unless a penalty has moved it. */
  readonly endsAt: number;
  /** The end of the window if a hit above the limit has moved it, and otherwise 0. */
  readonly heldUntil: number;
  /**
   * This window supersedes all windows that began before this time, even if their copies have not
   * ended yet.
   */
  readonly since: number;
  /**
   * The time until which a copy of this window, or of a window that it supersedes, may still count.
   */
  readonly keepUntil: number;
  /** The counts of each store. The list is empty after a reset. */
  readonly shares: readonly Share[];
}

/** The hits of a client in its current window. */
export interface Hits {
  readonly total: number;
  /** The time remaining until the window ends. */
  readonly leftMs: number;
}

/**
 * The number of stores that have their own counter in a rate limit window. Further stores add to
 * the first counter. The limit bounds the size of a window.
 */
export const MAX_SHARES = 128;

/** The maximum length of a window. */
export const LONGEST_MS: number = Number.MAX_SAFE_INTEGER;

/**
 * The minimum time for which a reset is kept, because copies of a window that this instance never
 * had may still be in flight. The time is far longer than a message takes to arrive.
 */
const RESET_MS = 60_000;

/** Returns the hits in a window, or `undefined` if the window has ended. */
export function hitsIn(window: HitWindow | undefined, now: number): Hits | undefined {
  const balance = balanceOf(window, now);
  // Both sides of a partition can refund the same hit.
  return balance && { ...balance, total: Math.max(0, balance.total) };
}

/** Like `hitsIn`, but the total is negative if more was refunded than counted. */
export function balanceOf(window: HitWindow | undefined, now: number): Hits | undefined {
  if (window === undefined || window.shares.length === 0 || endOf(window) <= now) return undefined;
  return {
    total: window.shares.reduce((sum, [, hits, refunds]) => sum + hits - refunds, 0),
    leftMs: Math.min(LONGEST_MS, Math.round(endOf(window) - now)),
  };
}

/** Creates the empty window that follows `before`, or the first window if `before` is undefined. */
export function begun(before: HitWindow | undefined, windowMs: number, now: number): HitWindow {
  const since = before === undefined ? 0 : Math.max(endOf(before), before.begunAt + 1);
  const endsAt = now + windowMs;
  const keepUntil = Math.max(endsAt, before?.keepUntil ?? 0);
  return { begunAt: Math.max(now, since), endsAt, heldUntil: 0, since, keepUntil, shares: [] };
}

/** Creates a reset that supersedes `before` and all other windows that began before `at`. */
export function cleared(before: HitWindow | undefined, at: number, now: number): HitWindow {
  const since = Math.max(at, (before?.begunAt ?? 0) + 1);
  const keepUntil = Math.max(now + RESET_MS, before?.keepUntil ?? 0);
  return { begunAt: since, endsAt: since, heldUntil: 0, since, keepUntil, shares: [] };
}

export function added(window: HitWindow, [storeId, hits, refunds]: Share): HitWindow {
  const found = window.shares.findIndex(([other]) => other === storeId);
  if (found < 0 && window.shares.length < MAX_SHARES) {
    return { ...window, shares: [...window.shares, [storeId, hits, refunds]] };
  }
  const at = Math.max(0, found);
  const share = window.shares[at] as Share;
  const sum: Share = [share[0], share[1] + hits, share[2] + refunds];
  return { ...window, shares: window.shares.with(at, sum) };
}

/** Moves the end of a window. */
export function held(window: HitWindow, until: number): HitWindow {
  const heldUntil = Math.max(window.heldUntil, until);
  return { ...window, heldUntil, keepUntil: Math.max(window.keepUntil, heldUntil) };
}

/** Converts a window to a clock that is `ms` ahead. */
export function shifted(window: HitWindow, ms: number): HitWindow {
  if (ms === 0) return window;
  const { begunAt, endsAt, heldUntil, since, keepUntil, shares } = window;
  return {
    begunAt: begunAt + ms,
    endsAt: endsAt + ms,
    heldUntil: heldUntil && heldUntil + ms,
    since: since && since + ms,
    keepUntil: keepUntil + ms,
    shares,
  };
}

/**
 * Merges two windows. If one follows the other, the later window wins. Windows that began
 * concurrently are combined into one window with the earlier end.
 */
export function merged(one: HitWindow, other: HitWindow): HitWindow {
  const [earlier, later] = one.begunAt <= other.begunAt ? [one, other] : [other, one];
  const since = Math.max(one.since, other.since);
  const keepUntil = Math.max(one.keepUntil, other.keepUntil);
  const follows = later.since > earlier.begunAt || later.begunAt >= endOf(earlier);
  if (follows && later.begunAt > earlier.begunAt) return { ...later, since, keepUntil };
  return {
    begunAt: earlier.begunAt,
    endsAt: Math.min(one.endsAt, other.endsAt),
    heldUntil: Math.max(one.heldUntil, other.heldUntil),
    since,
    keepUntil,
    shares: mergedShares(earlier.shares, later.shares),
  };
}

function mergedShares(some: readonly Share[], others: readonly Share[]): Share[] {
  const shares = new Map(some.map((share) => [share[0], share]));
  for (const share of others) {
    const [storeId, hits, refunds] = share;
    const known = shares.get(storeId);
    if (known !== undefined) {
      shares.set(storeId, [storeId, Math.max(hits, known[1]), Math.max(refunds, known[2])]);
    } else if (shares.size < 2 * MAX_SHARES) shares.set(storeId, share);
  }
  return [...shares.values()];
}

function endOf({ heldUntil, endsAt }: HitWindow): number {
  return heldUntil === 0 ? endsAt : heldUntil;
}

/**
 * The hits of one client in one window, as a CRDT: copies merge in any order and any number of
 * times.
 *
 *     window 12:00:00 to 12:01:00    web-1: 12 hits, 2 refunds    web-2: 30 hits    ──▶ 40 hits
 *
 * All numbers of a window only grow, so a merge takes the larger ones. A reset is an empty window that replaces all before it. So no
 * old copy can undo a refund or a reset.
 *
 * Times are readings of the `WindowClock`, not durations: a copy that arrives late must not prolong its window.
 * @module
 */

/** Hits and refunds that one store has counted since it was created. */
export type Share = readonly [run: string, hits: number, refunds: number];

export interface HitWindow {
  readonly begunAt: number;
  /** Its end, unless a penalty has moved that. */
  readonly endsAt: number;
  /** Its end, if a hit beyond the limit has moved that; else 0. */
  readonly heldUntil: number;
  /** It replaces windows that have begun before this time, also if their copies show no end yet. */
  readonly since: number;
  /** Until this time, a copy of it or of a window that it replaces may count. */
  readonly keepUntil: number;
  /** Empty after a reset. */
  readonly shares: readonly Share[];
}

/** Hits of a client in its present window. */
export interface Hits {
  readonly total: number;
  /** Until the window ends. */
  readonly leftMs: number;
}

/**
 * Runs that have a share of their own in a window. Further ones add to the first share. A bound on
 * the size of a window.
 */
export const MAX_SHARES = 128;

/** The longest window. */
export const LONGEST_MS: number = Number.MAX_SAFE_INTEGER;

/**
 * How long a reset is kept at least: copies of a window that the instance did not have may be on
 * their way. Far longer than a message takes.
 */
const RESET_MS = 60_000;

/** `undefined` if the window is over. */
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

/** The empty window that follows another one, or none. */
export function begun(before: HitWindow | undefined, windowMs: number, now: number): HitWindow {
  const since = before === undefined ? 0 : Math.max(endOf(before), before.begunAt + 1);
  const endsAt = now + windowMs;
  const keepUntil = Math.max(endsAt, before?.keepUntil ?? 0);
  return { begunAt: Math.max(now, since), endsAt, heldUntil: 0, since, keepUntil, shares: [] };
}

/** Replaces a window, and all others that have begun before `at`. */
export function cleared(before: HitWindow | undefined, at: number, now: number): HitWindow {
  const since = Math.max(at, (before?.begunAt ?? 0) + 1);
  const keepUntil = Math.max(now + RESET_MS, before?.keepUntil ?? 0);
  return { begunAt: since, endsAt: since, heldUntil: 0, since, keepUntil, shares: [] };
}

export function added(window: HitWindow, [run, hits, refunds]: Share): HitWindow {
  const found = window.shares.findIndex(([other]) => other === run);
  if (found < 0 && window.shares.length < MAX_SHARES) {
    return { ...window, shares: [...window.shares, [run, hits, refunds]] };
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

/** Of windows that follow each other, the later one stays. Windows that were begun side by side become one, with the earlier end. */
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
    const [run, hits, refunds] = share;
    const known = shares.get(run);
    if (known !== undefined) {
      shares.set(run, [run, Math.max(hits, known[1]), Math.max(refunds, known[2])]);
    } else if (shares.size < 2 * MAX_SHARES) shares.set(run, share);
  }
  return [...shares.values()];
}

function endOf({ heldUntil, endsAt }: HitWindow): number {
  return heldUntil === 0 ? endsAt : heldUntil;
}

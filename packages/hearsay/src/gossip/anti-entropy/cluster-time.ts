/**
 * The cluster time, which all maps of a node use to timestamp writes, expire values and remove
 * tombstones.
 *
 * 1. The time is the node's wall clock. If that clock jumps, the time continues on the monotonic clock.
 * 2. If most wall clocks agree on a time, that time is right.
 * 3. Without such a majority, the time that has run longer is right, because the data has its
 * timestamps.
 *
 * Two times _agree_ if they differ by at most `maxDriftMs`. An _origin_ is what a clock showed when this node's monotonic clock was 0.
 * @see docs/protocols/maps.md#clocks
 * @module
 */
import { HOUR_MS, LazyMap } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";

/** Wall clocks of other nodes that a node remembers. Beyond the limit, the oldest reading is removed. */
const MAX_CLOCKS = 1024;
/** How long the clock of a lost replica still votes against a change, so that a partitioned node is no majority by itself. */
const CLOCK_MEMORY_MS = HOUR_MS;
/** Two cluster times whose ages differ by less than this count as equally old, because messages take time. */
const SAME_AGE_MS = 1000;
/** The latest supported time: far in the future, and within the range of a timestamp. */
export const LAST_WALL_MS = 4_000_000_000_000;

/** The state of a sender's clocks, as included in a message. */
export interface ClockReading {
  /** The cluster time, in ms since 1970. A sender without a `ClusterTime` sends only its wall clock. */
  readonly wallMs: number;
  /** Milliseconds for which the cluster time has run without a jump, on any node. */
  readonly ageMs?: number | undefined;
  /** The wall clock, if it is not the cluster time. */
  readonly ownMs?: number | undefined;
}

interface TurnClocks {
  readonly now: Instant;
  readonly wallMs: number;
  readonly time?: ClusterTime | undefined;
}

/** The cluster time, in whole ms since 1970. */
export function clusterMsOf({ time, wallMs, now }: TurnClocks): number {
  return wholeMs(time?.read(wallMs, now) ?? wallMs);
}

export function clockReadingOf({ time, wallMs, now }: TurnClocks): ClockReading {
  return time?.show(wallMs, now) ?? { wallMs: wholeMs(wallMs) };
}

/** Rounds and clamps a time to the range of messages and timestamps. */
export function wholeMs(ms: number): number {
  return Math.min(Math.max(0, Math.floor(ms)), LAST_WALL_MS);
}

export class ClusterTime {
  readonly #maxDriftMs: number;
  readonly #replicas: () => ReadonlySet<string>;
  /** The wall clocks of other nodes, the latest reading last. */
  private readonly clocks = new LazyMap<string, { origin: number; heardAt: Instant }>();
  private origin: number | undefined = undefined;
  /** When the age of the cluster time was 0, on the monotonic clock. */
  private startedAt = 0;

  /** @param replicas returns the live members that share a map with this node */
  constructor(maxDriftMs: number, replicas: () => ReadonlySet<string>) {
    this.#maxDriftMs = maxDriftMs;
    this.#replicas = replicas;
  }

  /** Returns the cluster time, given this node's wall clock. Changes nothing. */
  read(wallMs: number, now: Instant): number {
    const wall = wallMs - now;
    const { origin = wall } = this;
    return this.#agree(wall, origin) || this.#hasMajority(wall, wall, now) ? wallMs : origin + now;
  }

  /** Records a reading of this node's wall clock, and returns the origin of the cluster time. */
  advance(wallMs: number, now: Instant): number {
    const origin = this.read(wallMs, now) - now;
    if (this.origin === undefined || !this.#agree(origin, this.origin)) this.startedAt = now;
    return (this.origin = origin);
  }

  /** Returns the clock fields for an outgoing message. */
  show(wallMs: number, now: Instant): ClockReading {
    this.advance(wallMs, now);
    const clusterMs = this.read(wallMs, now);
    const ownMs = clusterMs === wallMs ? undefined : wholeMs(wallMs);
    return { wallMs: wholeMs(clusterMs), ageMs: wholeMs(now - this.startedAt), ownMs };
  }

  /** Records a clock reading from another node. */
  heard(node: string, shown: ClockReading, wallMs: number, now: Instant): void {
    const [wall, ours, theirs] = [wallMs - now, this.advance(wallMs, now), shown.wallMs - now];
    const startedAt = now - (shown.ageMs ?? 0);
    const agrees = this.#agree(theirs, ours);
    // If two times differ by as much as their ages, no clock has jumped: the message is late, or a machine was suspended.
    const isLag =
      !agrees &&
      shown.ageMs !== undefined &&
      this.#agree(theirs + startedAt, ours + this.startedAt);
    if (isLag && theirs < ours) return;
    this.#remember(node, (shown.ownMs ?? shown.wallMs) - now, now);
    if (agrees) {
      this.startedAt = Math.min(this.startedAt, startedAt);
      // Without a usable wall clock, this node would drift away from the others.
      if (shown.ownMs === undefined && !this.#agree(wall, ours)) this.origin = theirs;
      return;
    }
    // In a tie the earlier time wins, which expires nothing. The margins overlap, so that one of two nodes always yields.
    const marginMs = theirs < ours ? -2 * SAME_AGE_MS : SAME_AGE_MS;
    const isOlder = shown.ageMs !== undefined && this.startedAt - startedAt > marginMs;
    const wasSuspended = isLag && this.#agree(wall, theirs);
    const isRight = isOlder || this.#hasMajority(theirs, wall, now);
    if (wasSuspended || (isRight && !this.#hasMajority(ours, wall, now))) {
      this.origin = theirs;
      this.startedAt = startedAt;
    }
  }

  #remember(node: string, origin: number, heardAt: Instant): void {
    const { clocks } = this;
    clocks.delete(node);
    clocks.set(node, { origin, heardAt });
    if (clocks.size > MAX_CLOCKS) clocks.delete(clocks.keys().next().value as string);
  }

  /** Only live nodes vote for a time. Lost replicas can vote against it, and replicas whose clocks are unknown always do. */
  #hasMajority(origin: number, wall: number, now: Instant): boolean {
    const [ayes, noes] = [new Set<string>(), new Set<string>()];
    for (const [node, clock] of this.clocks) {
      if (now - clock.heardAt > CLOCK_MEMORY_MS) continue;
      (this.#agree(clock.origin, origin) ? ayes : noes).add(node);
    }
    let lead = (this.#agree(wall, origin) ? 1 : -1) - noes.size;
    // Listing the replicas of all maps is expensive.
    if (lead + ayes.size <= 0) return false;
    for (const node of this.#replicas()) if (!noes.has(node)) lead += ayes.has(node) ? 1 : -1;
    return lead > 0;
  }

  #agree(one: number, other: number): boolean {
    return Math.abs(one - other) <= this.#maxDriftMs;
  }
}

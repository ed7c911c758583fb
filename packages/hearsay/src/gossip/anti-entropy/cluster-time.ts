/**
 * The cluster time, which all maps of a node use to timestamp writes, expire values and remove
 * tombstones.
 *
 * 1. The cluster time is the node's wall clock. If that clock jumps, the cluster time continues on
 *    the monotonic clock.
 * 2. If a majority of wall clocks agree on a time, that time becomes the cluster time.
 * 3. Without such a majority, the cluster time that has been running longer wins, because the
 *    timestamps of the data are based on it.
 * 4. If most replicas' times agree with the cluster time but are all earlier, or all later, maps
 *    use their median (`MedianTime`).
 *
 * Two times _agree_ if they differ by at most `maxDriftMs`. The _origin_ of a clock is the time
 * that it showed when this node's monotonic clock was 0.
 * @see docs/protocols/maps.md#clocks
 * @module
 */
import type { Instant } from "../../core/kernel/index.ts";
import { ClockSkews } from "./clock-skews.ts";
import { clockIdOf, ClockVotes } from "./clock-votes.ts";
import type { RelayedClock } from "./clock-votes.ts";
import { MedianTime } from "./median-time.ts";

/**
 * Two cluster times whose ages differ by less than this count as equally old, because messages take
 * time.
 */
const SAME_AGE_MS = 1000;
/** The latest supported time: far in the future, and within the range of a timestamp. */
export const LAST_WALL_MS = 4_000_000_000_000;

/** The state of a sender's clocks, as included in a message. */
export interface ClockReading {
  /**
   * The cluster time, in ms since 1970. A sender without a `ClusterTime` sends only its wall clock.
   */
  readonly wallMs: number;
  /**
   * The number of milliseconds for which the cluster time has been running without a jump, on this
   * or any other node.
   */
  readonly ageMs?: number | undefined;
  /** The sender's wall clock, if it differs from the cluster time. */
  readonly ownMs?: number | undefined;
}

interface TurnClocks {
  readonly now: Instant;
  readonly wallMs: number;
  readonly time?: ClusterTime | undefined;
}

/** The cluster time, in whole ms since 1970. */
export function clusterMsOf({ time, wallMs, now }: TurnClocks): number {
  return wholeMs(time?.corrected(wallMs, now) ?? wallMs);
}

export function clockReadingOf({ time, wallMs, now }: TurnClocks): ClockReading {
  return time?.show(wallMs, now) ?? { wallMs: wholeMs(wallMs) };
}

/** Rounds and clamps a time to the range of messages and timestamps. */
export function wholeMs(ms: number): number {
  return Math.min(Math.max(0, Math.floor(ms)), LAST_WALL_MS);
}

export class ClusterTime {
  readonly votes: ClockVotes;
  readonly skews: ClockSkews = new ClockSkews();
  private readonly median: MedianTime;
  private origin: number | undefined = undefined;
  /** The monotonic time at which the age of the cluster time was 0. */
  private startedAt = 0;

  /** @param replicas returns the live members that share a map with this node, or its neighbours */
  constructor(maxDriftMs: number, replicas: () => ReadonlySet<string>) {
    this.votes = new ClockVotes(maxDriftMs, replicas);
    this.median = new MedianTime(maxDriftMs, replicas);
  }

  /** Returns the cluster time, given this node's wall clock. It does not change any state. */
  read(wallMs: number, now: Instant): number {
    const wall = wallMs - now;
    const { origin = wall } = this;
    return this.votes.agree(wall, origin) || this.votes.hasMajority(wall, wall, now)
      ? wallMs
      : origin + now;
  }

  /** Returns the cluster time, moved towards the median of the replicas' times. */
  corrected(wallMs: number, now: Instant): number {
    const ms = this.read(wallMs, now);
    return ms + this.median.correctionMs(ms - now, now);
  }

  /** Records a reading of this node's wall clock, and returns the origin of the cluster time. */
  advance(wallMs: number, now: Instant): number {
    const origin = this.read(wallMs, now) - now;
    if (this.origin === undefined || !this.votes.agree(origin, this.origin)) this.startedAt = now;
    return (this.origin = origin);
  }

  /** Returns the clock fields for an outgoing message. */
  show(wallMs: number, now: Instant): ClockReading {
    this.advance(wallMs, now);
    const clusterMs = this.read(wallMs, now);
    const ownMs = clusterMs === wallMs ? undefined : wholeMs(wallMs);
    return { wallMs: wholeMs(clusterMs), ageMs: wholeMs(now - this.startedAt), ownMs };
  }

  /**
   * Records that a replica has failed. If its clock is unknown, the replica votes against any
   * change of the time, as other lost replicas do.
   */
  lost(node: string, wallMs: number, now: Instant): void {
    const id = clockIdOf(node);
    if (!this.votes.has(id, now)) this.votes.record(id, this.read(wallMs, now), now);
  }

  /**
   * Records a clock reading from another node, and the readings that a gossip node has relayed with
   * it.
   */
  onReading(
    node: string,
    shown: ClockReading,
    wallMs: number,
    now: Instant,
    relayed?: readonly RelayedClock[],
  ): void {
    const [wall, ours, theirs] = [wallMs - now, this.advance(wallMs, now), shown.wallMs - now];
    const startedAt = now - (shown.ageMs ?? 0);
    const agrees = this.votes.agree(theirs, ours);
    // If two times differ by as much as their ages do, neither clock has jumped: the message was
    // delayed, or a machine was suspended.
    const isLag =
      !agrees &&
      shown.ageMs !== undefined &&
      this.votes.agree(theirs + startedAt, ours + this.startedAt);
    if (isLag && theirs < ours) return;
    if (relayed !== undefined) this.votes.merge(relayed, now);
    this.votes.record(clockIdOf(node), shown.ownMs ?? shown.wallMs, now);
    if (agrees) {
      this.startedAt = Math.min(this.startedAt, startedAt);
      // A message delay makes the sender's clock appear behind. It also makes the sender's cluster
      // time appear younger by the same amount, so the delay can be subtracted.
      const delayMs = startedAt - this.startedAt;
      const offMs = theirs > ours ? ours - theirs : Math.max(0, ours - theirs - delayMs);
      this.skews.record(node, shown.ageMs === undefined ? 0 : offMs, now);
      if (shown.ageMs !== undefined) this.median.record(node, ours, offMs, now);
      // If this node's wall clock is wrong, follow the sender's time, because this node would
      // otherwise drift away from the other nodes.
      if (shown.ownMs === undefined && !this.votes.agree(wall, ours)) this.origin = theirs;
      return;
    }
    // In a tie, the earlier time wins, because it expires no values. The margins overlap, so that
    // at least one of two nodes always adopts the other node's time.
    const marginMs = theirs < ours ? -2 * SAME_AGE_MS : SAME_AGE_MS;
    const isOlder = shown.ageMs !== undefined && this.startedAt - startedAt > marginMs;
    const wasSuspended = isLag && this.votes.agree(wall, theirs);
    const isRight = isOlder || this.votes.hasMajority(theirs, wall, now);
    if (wasSuspended || (isRight && !this.votes.hasMajority(ours, wall, now))) {
      this.origin = theirs;
      this.startedAt = startedAt;
    }
  }
}

/**
 * The time of the cluster: this node's wall clock, unless the clocks of others show that it is
 * wrong.
 *
 *     own      ───────────────────────────────┬──▶ an hour ahead
 *     theirs   ──────┬─────┬──┬───────────────┘
 *                    └─ the median: own writes get this time
 *
 * Of two writes at the same time the later one stays, so a machine with a wrong date would always
 * win. The node therefore corrects the stamp once, where it makes the write, and all nodes see the
 * same stamp. A node whose clock is behind corrects it when several others agree. One other node is
 * enough for a newcomer, and if this clock was set back after it had agreed with the others.
 * @module
 */
import { DAY_MS } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";

/**
 * Clocks of other nodes from which a node computes the median time. Beyond the limit, the least
 * recently used clock is removed.
 */
const MAX_CLOCKS = 64;
/**
 * So many nodes must agree before this node takes their time for its own, if that is later. Two, so that one wrong clock moves no other.
 */
const AGREEING_CLOCKS = 2;

/**
 * Other nodes can move the time of this one by no more than this, unless its own clock has shown
 * that time. A day covers a wrong time zone.
 */
const FURTHEST_MS = DAY_MS;
/** The beginning of 2020. A clock that shows less was never set: machines without a battery start in 1970. */
const NEVER_SET_MS = 1_577_836_800_000;

export interface ClockReading {
  /** The time of the cluster, in ms since 1970. */
  readonly clusterMs: number;
  /** How far this clock is ahead of the others, or behind if negative; 0 while it differs by no more than clocks may. */
  readonly offMs: number;
}

export class ClusterTime {
  readonly #maxDriftMs: number;
  /** The wall clock of each other node when the own monotonic clock was 0; the latest reading is the last. */
  private readonly origins = new Map<string, number>();
  /** The same, ascending. */
  private readonly sorted: number[] = [];

  /** This node's wall clock, when the own monotonic clock was 0, as it was when it last agreed with others. */
  private agreed: number | undefined;
  private follows = false;

  constructor(maxDriftMs: number) {
    this.#maxDriftMs = maxDriftMs;
  }

  /** This node is a newcomer: it takes the time of the first other node. */
  follow(): void {
    this.follows = true;
  }

  /** A message shows the wall clock of its sender. */
  heard(node: string, wallMs: number, now: Instant): void {
    this.#remove(node);
    const origin = wallMs - now;
    this.origins.set(node, origin);
    this.sorted.splice(this.sorted.findLastIndex((one) => one < origin) + 1, 0, origin);
    if (this.origins.size > MAX_CLOCKS) this.#remove(this.origins.keys().next().value as string);
  }

  read(wallMs: number, now: Instant): ClockReading {
    const origins = this.sorted;
    const count = origins.length;
    const shown = (at: number): number => Math.max(0, (origins[at] ?? wallMs - now) + now);
    // Between two medians, the nearer one counts: a clock is wrong only if it differs from both.
    const earlier = shown((count - 1) >> 1);
    const later = shown(count >> 1);
    if (wallMs - later > this.#maxDriftMs) {
      return { clusterMs: later, offMs: wallMs - later };
    }
    if (earlier - wallMs <= this.#maxDriftMs) return { clusterMs: wallMs, offMs: 0 };
    /** What the own clock would show, had it not been set since it agreed with others. */
    const unset = (this.agreed ?? -Infinity) + now;
    const wasSetBack = unset - wallMs > this.#maxDriftMs;
    const needed = this.follows || wasSetBack ? 1 : AGREEING_CLOCKS;
    const furthest = wallMs < NEVER_SET_MS ? Infinity : Math.max(wallMs + FURTHEST_MS, unset);
    const clusterMs = count >= needed ? Math.min(earlier, furthest) : wallMs;
    return { clusterMs, offMs: wallMs - earlier };
  }

  /** This node's clock agrees with the others. */
  agrees(wallMs: number, now: Instant): void {
    this.agreed = wallMs - now;
  }

  #remove(node: string): void {
    const origin = this.origins.get(node);
    if (origin !== undefined) this.sorted.splice(this.sorted.indexOf(origin), 1);
    this.origins.delete(node);
  }
}

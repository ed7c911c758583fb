/**
 * Corrects a cluster time that agrees with the other replicas' times, but differs from most of them
 * enough to expire short-lived keys at the wrong time. The _origin_ of a time is its value when this
 * node's monotonic clock was 0.
 *
 * Messages carry the uncorrected time, so corrections never build on each other.
 * @see docs/protocols/maps.md#clocks
 * @module
 */
import { LazyMap, MINUTE_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";

/** A time within this distance of the median is used as it is. */
const TOLERATED_MS = 500;
/** The number of replicas whose latest readings form the sample. */
const MAX_READINGS = 64;
/** Up to this sample size, a replica without a reading counts against a correction. */
const MIN_SAMPLE = 8;
/** The median is computed at most this often, because listing the replicas is expensive. */
const REVIEW_MS = 1000;

interface Reading {
  readonly origin: number;
  readonly at: Instant;
}

export class MedianTime {
  readonly #maxDriftMs: number;
  readonly #replicas: () => ReadonlySet<string>;
  /** Ordered from the oldest reading to the latest. */
  private readonly readings = new LazyMap<string, Reading>();
  /** The range of origins within which a majority of times is neither earlier nor later. */
  private range: { earliest: number; latest: number } | undefined = undefined;
  private reviewedAt: number | undefined = undefined;

  constructor(maxDriftMs: number, replicas: () => ReadonlySet<string>) {
    this.#maxDriftMs = maxDriftMs;
    this.#replicas = replicas;
  }

  /** Returns the milliseconds to add to the time that has this origin. */
  correctionMs(origin: number, now: Instant): number {
    const { range, reviewedAt = 0 } = this;
    if (range === undefined || now - reviewedAt > MINUTE_MS) return 0;
    const ms = Math.min(Math.max(origin, range.earliest), range.latest) - origin;
    // After a jump of the cluster time, the range is obsolete.
    return Math.abs(ms) <= this.#maxDriftMs ? ms : 0;
  }

  /** Records that this node's time, with the origin `ours`, is `offMs` ahead of a replica's time. */
  record(node: string, ours: number, offMs: number, now: Instant): void {
    const { readings, reviewedAt = -Infinity } = this;
    readings.delete(node);
    readings.set(node, { origin: ours - offMs, at: now });
    if (readings.size > MAX_READINGS) readings.delete(readings.keys().next().value as string);
    const isInDoubt = this.range !== undefined || Math.abs(offMs) > TOLERATED_MS;
    if (isInDoubt && now - reviewedAt >= REVIEW_MS) this.#review(ours, now);
  }

  #review(ours: number, now: Instant): void {
    const running = this.#replicas();
    const origins: number[] = [];
    for (const [node, { origin, at }] of this.readings) {
      const isCurrent = now - at <= MINUTE_MS && Math.abs(origin - ours) <= this.#maxDriftMs;
      if (isCurrent && running.has(node)) origins.push(origin);
    }
    origins.sort((a, b) => a - b);
    const clocks = 1 + Math.max(origins.length, Math.min(running.size, MIN_SAMPLE));
    const majority = Math.floor(clocks / 2) + 1;
    const earliest = (origins.at(-majority) ?? ours) - TOLERATED_MS;
    const latest = (origins[majority - 1] ?? ours) + TOLERATED_MS;
    const isOff = ours < earliest || ours > latest;
    this.range = isOff ? { earliest, latest } : undefined;
    this.reviewedAt = now;
  }
}

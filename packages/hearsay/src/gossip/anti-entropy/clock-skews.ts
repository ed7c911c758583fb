/**
 * Tracks the differences between clocks that agree, but are far enough apart to make short-lived
 * keys expire at the wrong time unless a majority corrects them.
 * @see docs/protocols/maps.md#clocks
 * @module
 */
import { LazyMap, MINUTE_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";

/** A clock difference up to this size is never reported. */
const TOLERATED_MS = 5000;
/**
 * A difference must last this long to be reported, because a node reads its own wall clock only
 * every five seconds.
 */
const CONFIRMED_MS = 10_000;
/**
 * The maximum number of nodes with a different clock that a node tracks. Beyond the limit, the
 * oldest reading is removed.
 */
const MAX_SKEWS = 1024;

export interface ClockSkew {
  readonly node: string;
  /**
   * A lower bound on how far this node's clock is ahead of the clock of `node`. The value is
   * negative if this node's clock is behind.
   */
  readonly offMs: number;
}

export class ClockSkews {
  private readonly skews = new LazyMap<string, ClockSkew & { firstAt: Instant; at: Instant }>();

  record(node: string, offMs: number, now: Instant): void {
    const { skews } = this;
    const last = skews.get(node);
    skews.delete(node);
    if (Math.abs(offMs) <= TOLERATED_MS) return;
    const firstAt = last !== undefined && last.offMs * offMs > 0 ? last.firstAt : now;
    skews.set(node, { node, offMs, firstAt, at: now });
    if (skews.size > MAX_SKEWS) skews.delete(skews.keys().next().value as string);
  }

  /**
   * Returns a persistent difference of more than `ms`, if a reading in the last minute has shown
   * one.
   */
  above(ms: number, now: Instant): ClockSkew | undefined {
    for (const { node, offMs, firstAt, at } of this.skews.values()) {
      const isLasting = at - firstAt >= CONFIRMED_MS && now - at <= MINUTE_MS;
      if (isLasting && Math.abs(offMs) > ms) return { node, offMs };
    }
    return undefined;
  }
}

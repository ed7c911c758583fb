/**
 * Decides how a node forwards each write of one map. Rare writes flood, and so pass a node that
 * hangs. Frequent writes follow the spanning tree, and so arrive once at each node.
 * @see docs/protocols/map-relay.md#writes-and-repair
 * @module
 */
import { later, MINUTE_MS, SECOND_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import type { MergedDelta } from "../maps/protocol/index.ts";

export type Forwarding = "none" | "flood" | "tree";

/** A leaky bucket: four writes a second flood, and eight after a pause. */
const FLOODS = { everyMs: SECOND_MS / 4, burstMs: 2 * SECOND_MS } as const;
/** A node that hangs cuts the tree for this time, until its neighbours replace it. */
const CUT_MS = 8 * SECOND_MS;
/** With more rows in a second, a comparison would mostly find the writes that are in flight. */
const BUSY_ROWS = 200;
/**
 * Writers of one map whose last forwarded write a gossip node remembers for a minute. If a comparison
 * overtakes the write of a further writer, comparisons also pass that write on.
 */
const MAX_TRACKED_WRITERS = 4096;

export class WriteTraffic {
  /** When the bucket will be empty. */
  private emptyAt = 0 as Instant;
  private usesTreeUntil = 0 as Instant;
  /** The highest write number that was forwarded, by writer. */
  private readonly forwarded = new Map<string, number>();
  private forgetAt = 0 as Instant;
  private busy = { rows: 0, countedUntil: 0 as Instant, until: 0 as Instant };

  /** Whether very many writes are arriving from other nodes. */
  isBusy(now: Instant): boolean {
    return now < this.busy.until;
  }

  /** Whether a recent write has followed the tree, and so may not have passed a node that hangs. */
  hasUsedTree(now: Instant): boolean {
    return now < this.usesTreeUntil;
  }

  /** `delta` is `undefined` for a local write, and for a write that could not be decoded. */
  onWrite(isNew: boolean, delta: MergedDelta | undefined, now: Instant): Forwarding {
    const isFirst = delta !== undefined && this.#isFirstArrival(delta, now);
    const fullAt = later(now, FLOODS.burstMs);
    // A comparison has brought this write early, but the rest of the tree still waits for it.
    // Only new writes fill the bucket, so old writes cannot keep each other circulating.
    if (!isNew) return isFirst && this.emptyAt > later(fullAt, -SECOND_MS) ? "tree" : "none";
    this.#count(delta?.rows ?? 0, now);
    const emptyAt = Math.max(this.emptyAt, now) + FLOODS.everyMs;
    this.emptyAt = Math.min(emptyAt, fullAt + FLOODS.everyMs) as Instant;
    if (emptyAt <= fullAt) return "flood";
    this.usesTreeUntil = later(now, CUT_MS);
    return "tree";
  }

  /** Frees the numbers of writers that may have exited. */
  sweep(now: Instant): void {
    if (now >= this.forgetAt) this.forwarded.clear();
  }

  #isFirstArrival({ replica, number }: MergedDelta, now: Instant): boolean {
    const { forwarded } = this;
    const highest = forwarded.get(replica);
    if (highest === undefined ? forwarded.size >= MAX_TRACKED_WRITERS : number <= highest) {
      return false;
    }
    if (forwarded.size === 0) this.forgetAt = later(now, MINUTE_MS);
    forwarded.set(replica, number);
    return true;
  }

  #count(rows: number, now: Instant): void {
    const { busy } = this;
    if (now >= busy.countedUntil) [busy.rows, busy.countedUntil] = [0, later(now, SECOND_MS)];
    busy.rows += rows;
    if (busy.rows > BUSY_ROWS) busy.until = later(now, SECOND_MS);
  }
}

/**
 * Back-pressure on links: whether so much is unsent that applications should wait.
 *
 * flowing ──above the high-water mark──▶ congested ──drained──▶ flowing
 *                                               └─ not within a second, and other links flow ─▶ ignored until it drains
 *
 * A paused or slow peer must not block all others. Messages that do not fit its link are dropped
 * and counted, and it fetches them later.
 *
 * @module
 */
import type { Instant, NodeEvent } from "../kernel/index.ts";
import type { Link } from "./link.ts";
import type { NodeCall } from "./node-call.ts";

/** A congested link has drained. */
export interface LinksDrained extends NodeEvent {
  readonly type: "linksDrained";
}

const LINKS_DRAINED: LinksDrained = { type: "linksDrained" };

/**
 * A link is congested above this, or above half of its limit. Four socket writes of 64 KiB; more
 * adds latency, less makes senders wait more often.
 */
const HIGH_WATER_BYTES: number = 256 << 10;
/**
 * Ms for which senders wait for a congested link while others flow. Longer loses fewer messages of
 * a slow peer, but stalls all others.
 */
const SLOW_LINK_TIMEOUT_MS = 1000;

export class Congestion {
  readonly #maxBacklogBytes: number;
  readonly #highWaterBytes: number;
  /** The congested links, and since when. */
  readonly #congested = new Map<Link, Instant>();
  /** Unsent bytes of all links. */
  #backlogBytes = 0;

  constructor(maxBacklogBytes: number) {
    this.#maxBacklogBytes = maxBacklogBytes;
    this.#highWaterBytes = Math.min(HIGH_WATER_BYTES, maxBacklogBytes / 2);
  }

  /** Whether any link is congested. */
  get isCongested(): boolean {
    return this.#congested.size > 0;
  }

  /** Whether senders should wait. `links` is the number of links. */
  isWaitedFor(now: Instant, links: number): boolean {
    if (this.#congested.size === 0) return false;
    if (this.#congested.size >= links) return true;
    for (const since of this.#congested.values())
      if (now - since < SLOW_LINK_TIMEOUT_MS) return true;
    return false;
  }

  get backlogBytes(): number {
    return this.#backlogBytes;
  }

  /** Whether the link may take so many bytes more. */
  hasRoom(link: Link, bytes: number): boolean {
    return link.backlogBytes + bytes <= this.#maxBacklogBytes;
  }

  /** Sets the unsent bytes of a link. */
  update(link: Link, backlogBytes: number, call: NodeCall): void {
    this.#backlogBytes += backlogBytes - link.backlogBytes;
    link.backlogBytes = backlogBytes;
    const congested = link.congested ? backlogBytes > 0 : backlogBytes > this.#highWaterBytes;
    if (congested === link.congested) return;
    link.congested = congested;
    if (congested) this.#congested.set(link, call.now);
    else {
      this.#congested.delete(link);
      call.host.notify(LINKS_DRAINED);
    }
  }

  /** Counts a restored link. */
  restore(link: Link, now: Instant): void {
    if (link.congested) this.#congested.set(link, now);
    this.#backlogBytes += link.backlogBytes;
  }
}

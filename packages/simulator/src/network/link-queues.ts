/**
 * Links with limited bandwidth. Data that is sent too fast waits in a queue.
 *
 *     now          free at
 *      ├─ waiting ───┤◀─ transmission time ─▶
 *
 * Each direction between two hosts has its own queue. A full queue drops datagrams, whereas streams
 * are slowed down by their windows.
 * @module
 */
import { optionError } from "../../../hearsay/src/core/kernel/index.ts";
import { ANY_HOST, wayKey, WayMap } from "./ways.ts";
import type { Way } from "./ways.ts";

/** The size of the IPv4 and UDP headers that are added to a payload. */
const HEADER_BYTES = 28;
/**
 * The number of bytes that can wait for a link, as in a small router buffer. Further datagrams are
 * dropped.
 */
const LINK_QUEUE_BYTES = 65_536;

/**
 * A slow link delivers a stream in bursts. Each burst holds the data of this many milliseconds, and
 * at least one TCP segment.
 */
const BURST_MS = 50;
const TCP_SEGMENT_BYTES = 1460;

export class LinkQueues {
  readonly #bytesPerMs = new WayMap<number>();
  /** The time at which each link will have sent everything in its queue. */
  readonly #freeAt = new Map<number, number>();

  get isEmpty(): boolean {
    return this.#bytesPerMs.size === 0;
  }

  /**
   * Sets the bandwidth of these directed links. `undefined` removes the limit.
   * @throws HearsayError `ERR_OPTION`
   */
  limit(ways: readonly Way[], bitsPerSecond: number | undefined): void {
    if (bitsPerSecond !== undefined && !(bitsPerSecond > 0 && bitsPerSecond < Infinity)) {
      throw optionError("bandwidth", "a positive number of bits per second", bitsPerSecond);
    }
    for (const way of ways) {
      if (way[0] === way[1] || bitsPerSecond === undefined) this.#bytesPerMs.deleteWithin(way);
      if (bitsPerSecond !== undefined) this.#bytesPerMs.set(way, bitsPerSecond / 8000);
    }
    if (this.isEmpty) this.#freeAt.clear();
  }

  /** Returns the maximum number of bytes of a stream that arrive at once. */
  burstBytes(from: number, to: number): number {
    const bytesPerMs = this.isEmpty || from === to ? undefined : this.#bytesPerMs.get(from, to);
    return Math.max(TCP_SEGMENT_BYTES, Math.floor(BURST_MS * (bytesPerMs ?? Infinity)));
  }

  /**
   * Returns the congestion window of a stream: enough bytes to keep the link busy, plus half of the
   * link's queue.
   */
  windowBytes(from: number, to: number, latencyMs: number): number {
    const bytesPerMs = from === to ? undefined : this.#bytesPerMs.get(from, to);
    return LINK_QUEUE_BYTES / 2 + (latencyMs + BURST_MS) * (bytesPerMs ?? Infinity);
  }

  /**
   * Queues `bytes` and returns the milliseconds until they have been transmitted, including the
   * wait. Returns `undefined` if the queue has no capacity for them.
   */
  pass(
    from: number,
    to: number,
    bytes: number,
    now: number,
    isBounded: boolean,
  ): number | undefined {
    const bytesPerMs = from === to ? undefined : this.#bytesPerMs.get(from, to);
    if (bytesPerMs === undefined || to === ANY_HOST) return 0;
    const key = wayKey(from, to);
    const free = Math.max(now, this.#freeAt.get(key) ?? 0);
    const size = bytes + HEADER_BYTES;
    if (isBounded && (free - now) * bytesPerMs + size > LINK_QUEUE_BYTES) return undefined;
    const through = free + size / bytesPerMs;
    this.#freeAt.set(key, through);
    return through - now;
  }
}

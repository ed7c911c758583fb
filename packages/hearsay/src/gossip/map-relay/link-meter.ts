/**
 * Measures the link to one neighbour. The operating system accepts seconds of data for a slow line,
 * so only the neighbour knows what has arrived. The sender therefore puts a numbered _mark_ behind
 * each part of the window, and the neighbour acknowledges the mark at once.
 * @see docs/protocols/map-relay.md#slow-lines
 * @module
 */
import {
  DeliveryWindow,
  Fifo,
  RESPONSE_MS,
  ROUND_TRIP_MS,
  SilenceTimer,
} from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";

/**
 * A mark is late if it has waited in queues for this long. `DeliveryWindow` aims at a longer wait,
 * so the marks of a transfer that fills its line are late.
 */
export const LATE_MS = 200;
/**
 * Above this rate (4 Mbit/s), late marks more probably show a busy process than a saturated line.
 */
const SLOW_BYTES_PER_MS = 500;
/** Fewer bytes measure only the queue that other links have caused. */
const SAMPLE_BYTES = 2 << 10;
/**
 * The least wait for any bytes after a mark, in addition to the round trip. A neighbour that is
 * receiving a long part sends only one pong a second, and a saturated line loses packets.
 */
const SILENCE_MS = { usual: 3 * ROUND_TRIP_MS, slowLink: 3 * RESPONSE_MS } as const;

interface Mark {
  readonly number: number;
  readonly at: Instant;
  /** The value of `sentBytes` at the mark. */
  readonly sentBytes: number;
  readonly inFlightBytes: number;
  /** Whether the next message fills the whole window. */
  readonly isExceeded: boolean;
}

export class LinkMeter {
  readonly window: DeliveryWindow = new DeliveryWindow();
  /** The number of the latest mark. */
  latest = 0;
  sentBytes = 0;
  acknowledgedBytes = 0;
  /** The rate that the latest late mark has measured, or 0 if the latest mark was timely. */
  slowBytesPerMs = 0;
  /** The shortest time in which a mark was acknowledged. */
  shortestMs: number | undefined = undefined;
  markedAt: number = -Infinity;
  /** When the latest mark that had waited in a queue was acknowledged. */
  queuedAt: number = -Infinity;
  private markedBytes = 0;
  private readonly marks = new Fifo<Mark>();
  private readonly silence = new SilenceTimer();
  /** The time since which the neighbour has owed an acknowledgement and has sent nothing. */
  private quietSince: number | undefined = undefined;

  get isAwaiting(): boolean {
    return this.marks.size > 0;
  }

  get isFull(): boolean {
    return this.sentBytes - this.acknowledgedBytes >= this.window.bytes;
  }

  get needsMark(): boolean {
    return this.sentBytes - this.markedBytes >= this.window.partBytes;
  }

  /** Whether the oldest mark is already late. */
  isOverdue(now: Instant): boolean {
    return this.#isLate(now - (this.marks.first?.at ?? now));
  }

  /** Whether at least a part of the window is in flight, and is delayed. */
  isBehind(now: Instant): boolean {
    const hasPart = this.markedBytes - this.acknowledgedBytes >= this.window.partBytes;
    return hasPart && (this.slowBytesPerMs > 0 || this.isOverdue(now));
  }

  /** @param nextBytes the size of the message that follows the mark, if it is known */
  mark(at: Instant, nextBytes = 0): void {
    const { sentBytes } = this;
    const inFlightBytes = sentBytes - this.acknowledgedBytes;
    this.latest = (this.latest + 1) >>> 0;
    this.markedBytes = sentBytes;
    this.markedAt = at;
    const isExceeded = nextBytes >= this.window.bytes;
    this.marks.push({ number: this.latest, at, sentBytes, inFlightBytes, isExceeded });
  }

  /** Acknowledges a mark and all earlier marks. Returns false if the mark was not awaited. */
  onAcknowledged(number: number, now: Instant): boolean {
    const index = (number - (this.marks.first?.number ?? 0)) >>> 0;
    if (index >= this.marks.size) return false;
    for (let i = 0; i < index; i++) this.marks.shift();
    const { at, sentBytes, inFlightBytes, isExceeded } = this.marks.shift() as Mark;
    const ms = now - at;
    this.shortestMs = Math.min(this.shortestMs ?? ms, ms);
    this.acknowledgedBytes = sentBytes;
    this.window.onAcknowledged(inFlightBytes, ms, isExceeded);
    if (ms - this.shortestMs > LATE_MS) this.queuedAt = now;
    const rate = inFlightBytes / (ms - this.shortestMs);
    const isSlow = this.#isLate(ms) && inFlightBytes >= SAMPLE_BYTES && rate < SLOW_BYTES_PER_MS;
    this.slowBytesPerMs = isSlow ? rate : 0;
    this.#endQuiet(now);
    return true;
  }

  /** Whether the neighbour owes an acknowledgement, and no bytes have arrived for too long. */
  isSilent(receivedAt: number, now: Instant): boolean {
    const oldest = this.marks.first;
    if (oldest === undefined) return false;
    if (receivedAt > (this.quietSince ?? Infinity)) this.#endQuiet(receivedAt);
    this.quietSince = Math.max(oldest.at, receivedAt);
    const leastMs = SILENCE_MS[this.slowBytesPerMs > 0 ? "slowLink" : "usual"];
    return now - this.quietSince >= this.silence.limitMs(leastMs + (this.shortestMs ?? 0));
  }

  #endQuiet(at: number): void {
    this.silence.onProgress(at - (this.quietSince ?? at));
    this.quietSince = undefined;
  }

  #isLate(ms: number): boolean {
    return ms > 1.5 * (this.shortestMs ?? 0) + LATE_MS;
  }
}

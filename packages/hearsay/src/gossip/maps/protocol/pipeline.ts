/**
 * One side of a comparison that has several messages in flight. A pipeline starts when an answer on
 * a connection does not fit in one message.
 *
 *     1 ──▶  2 ──▶                   messages that contain ranges are numbered
 *            ◀── received 1          every message carries an acknowledgement
 *     3 ──▶  4, idle ──▶             a side keeps sending while the window has capacity
 *            ◀── received 4, idle    no request is unanswered: the comparison is complete
 *
 * A message without ranges is only an acknowledgement.
 *
 * The window is `MAX_IN_FLIGHT_BYTES`, but shrinks while acknowledgements are late. On a slow link,
 * a full window would delay probes and the other messages of the session by seconds.
 *
 * A node sends only in reply to a message, so a pipeline needs no timer. Nothing is retransmitted:
 * a gap in the numbers ends the pipeline, and the next comparison finds the remaining differences.
 * @module
 */
import { MAX_IN_FLIGHT_BYTES } from "../../anti-entropy/index.ts";
import type { RangeBacklog } from "../../anti-entropy/index.ts";
import { invariant, stateClass } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { ROW_HEAD_BYTES } from "./wire.ts";
import type { PipelineHead } from "./wire.ts";

/**
 * An acknowledgement is late after twice the shortest round trip plus this time, which allows for
 * garbage collections.
 */
const SLACK_MS = 100;

interface SentMessage {
  readonly bytes: number;
  readonly at: Instant;
  /** The bytes that were in flight when the message was sent, including the message itself. */
  readonly inFlightBytes: number;
}

export class Pipeline {
  static {
    stateClass("Pipeline", this);
  }

  readonly id: number;
  readonly backlog: RangeBacklog;
  receivedAt = 0 as Instant;
  private sent = 0;
  private received = 0;
  /** The unacknowledged messages, in the order in which they were sent. */
  private readonly inFlight: SentMessage[] = [];
  private inFlightBytes = 0;
  private windowBytes = MAX_IN_FLIGHT_BYTES;
  private shortestMs: number | undefined = undefined;
  private isPeerIdle = false;

  constructor(id: number, backlog: RangeBacklog) {
    this.id = id;
    this.backlog = backlog;
  }

  /** Whether there are ranges to send, and the window has capacity for them. */
  get maySend(): boolean {
    return !this.backlog.isEmpty && this.inFlightBytes < this.windowBytes;
  }

  /** Whether both sides have answered all requests, and all answers have arrived. */
  get isComplete(): boolean {
    return this.isPeerIdle && this.inFlight.length === 0 && this.backlog.isEmpty;
  }

  /** Returns false if the message is out of sequence. */
  receive({ sent, received, isIdle }: PipelineHead, hasRanges: boolean, now: Instant): boolean {
    const acknowledged = received - (this.sent - this.inFlight.length);
    if (sent !== this.received + Number(hasRanges)) return false;
    if (acknowledged < 0 || received > this.sent) return false;
    for (const message of this.inFlight.splice(0, acknowledged)) this.acknowledge(message, now);
    this.received = sent;
    this.isPeerIdle = isIdle;
    return true;
  }

  /** Records an outgoing message, and returns its pipeline header. */
  send(ranges: Uint8Array | undefined, now: Instant): PipelineHead {
    if (ranges !== undefined) {
      invariant(this.inFlightBytes < MAX_IN_FLIGHT_BYTES, "a pipeline exceeds its window");
      const bytes = ROW_HEAD_BYTES + ranges.length;
      this.sent++;
      this.inFlightBytes += bytes;
      this.inFlight.push({ bytes, at: now, inFlightBytes: this.inFlightBytes });
    }
    return { id: this.id, sent: this.sent, received: this.received, isIdle: this.backlog.isEmpty };
  }

  /**
   * After a late acknowledgement, shrinks the window to the bytes that the link would have
   * delivered in time.
   */
  private acknowledge({ bytes, at, inFlightBytes }: SentMessage, now: Instant): void {
    const ms = now - at;
    this.inFlightBytes -= bytes;
    this.shortestMs = Math.min(this.shortestMs ?? ms, ms);
    const lateMs = 2 * this.shortestMs + SLACK_MS;
    const timelyBytes = ms > lateMs ? (inFlightBytes * lateMs) / ms : Infinity;
    this.windowBytes = Math.min(MAX_IN_FLIGHT_BYTES, timelyBytes);
  }
}

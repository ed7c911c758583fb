/**
 * Counts what the readers of a topic have not finished: the buffer of an iterator, and the calls of
 * an async handler that are in progress. A reader that is far behind asks the publishers to wait.
 *
 *     keeps up ── 8 MiB behind ──▶ is waited for ── finishes nothing for 5 s ──▶ unresponsive
 *
 * If the messages in flight fill a reader that is waited for, the node declines further messages.
 *
 * Only finished messages keep a request alive. A reader that waits for the publisher, directly or
 * through other handlers, therefore cannot cause a deadlock.
 * @module
 */
import { CONVERGENCE_MS, LazySet, OUTAGE_MS, RESPONSE_MS } from "../../../core/kernel/index.ts";
import type { After } from "../../../runtime/schemas/validation-queue.ts";
import type { ReadersBehind } from "../protocol/pace.ts";

/**
 * The unfinished messages, in bytes, at which a reader of a topic asks the publishers to wait. Each
 * message counts as 256 bytes plus its payload.
 */
const BEHIND_BYTES: number = 8 << 20;
/**
 * The unfinished messages, in bytes, of a reader for which the publisher does not wait. Beyond the
 * limit, the reader misses messages.
 */
const MAX_UNPACED_BYTES: number = 16 << 20;
/**
 * The unfinished messages, in bytes, at which a reader is full. Its node then leaves further
 * messages with their publishers, until the reader has finished half of these bytes.
 */
const FULL_BYTES: number = 48 << 20;
/**
 * The unfinished messages, in bytes, of a reader for which the publishers wait. The limit leaves a
 * full reader room for the messages that no publisher holds, such as those of a node that has
 * exited. Beyond the limit, the reader misses messages.
 */
const MAX_PACED_BYTES: number = 64 << 20;
/** A reader resumes this far below a limit, so that it does not cross the limit with each message. */
const SLACK_BYTES: number = 256 << 10;

const UNRESPONSIVE_MS = CONVERGENCE_MS;
/**
 * How long a reader does not ask the publishers to wait after its request has expired. If handlers
 * wait for each other, each new request would block them again.
 */
const REST_MS = OUTAGE_MS;

interface Timers {
  readonly clock: { now(): number };
  readonly after: After;
}

type Tell = (behind: ReadersBehind, isFull: boolean) => void;

export interface Reader {
  bytes: number;
  /** When the reader last finished a message, or got a message while it had no others. */
  progressAt: number;
  restsUntil: number;
  isFull: boolean;
  state: "keepsUp" | "waitedFor" | "unresponsive" | "gone";
}

export class Readers {
  /** Whether the publisher of the latest message waits for the slowest reader. */
  isPaced = true;
  readonly #timers: Timers;
  readonly #tell: Tell;
  readonly #behind = new LazySet<Reader>();
  #count = 0;
  #isClosed = false;
  #told: ReadersBehind = "none";
  #toldFull = false;
  #cancelRenewal: (() => void) | undefined;

  /** @param tell is called with each change, and once a second while publishers must wait */
  constructor(timers: Timers, tell: Tell) {
    this.#timers = timers;
    this.#tell = tell;
  }

  add(): Reader {
    this.#count++;
    this.#review();
    return { bytes: 0, progressAt: 0, restsUntil: -Infinity, isFull: false, state: "keepsUp" };
  }

  remove(reader: Reader): void {
    reader.state = "gone";
    this.#count--;
    this.#behind.delete(reader);
    this.#review();
  }

  close(): void {
    this.#isClosed = true;
    for (const reader of this.#behind) this.remove(reader);
  }

  /** Returns the unfinished bytes beyond which a reader misses messages. */
  limitOf({ state }: Reader, isMissing = false): number {
    const limit = state === "waitedFor" && this.isPaced ? MAX_PACED_BYTES : MAX_UNPACED_BYTES;
    return isMissing ? limit - SLACK_BYTES : limit;
  }

  /** Records that a reader got a message or, if `bytes` is negative, that messages were dropped. */
  onQueued(reader: Reader, bytes: number): void {
    if (reader.bytes === 0) reader.progressAt = this.#timers.clock.now();
    reader.bytes += bytes;
    if (reader.isFull !== isFull(reader)) this.#toggleFull(reader);
    if (reader.state !== "keepsUp" || reader.bytes < BEHIND_BYTES || this.#isClosed) return;
    reader.state = mayAsk(reader, this.#timers.clock.now()) ? "waitedFor" : "unresponsive";
    this.#behind.add(reader);
    this.#review();
  }

  onFinished(reader: Reader, bytes: number): void {
    reader.bytes -= bytes;
    if (reader.bytes > 0) reader.progressAt = this.#timers.clock.now();
    if (reader.isFull !== isFull(reader)) this.#toggleFull(reader);
    if (reader.state === "keepsUp" || reader.state === "gone") return;
    if (reader.bytes < BEHIND_BYTES - SLACK_BYTES) {
      reader.state = "keepsUp";
      this.#behind.delete(reader);
    } else if (reader.state === "unresponsive" && mayAsk(reader, reader.progressAt)) {
      reader.state = "waitedFor";
    } else return;
    this.#review();
  }

  #toggleFull(reader: Reader): void {
    reader.isFull = !reader.isFull;
    this.#review();
  }

  #review(mustRenew = false): void {
    if (this.#behind.size === 0 && this.#told === "none") return;
    const now = this.#timers.clock.now();
    let expiresAt = Infinity;
    let isAnyFull = false;
    for (const reader of this.#behind) {
      if (reader.state !== "waitedFor") continue;
      if (mayAsk(reader, now)) expiresAt = Math.min(expiresAt, reader.progressAt + UNRESPONSIVE_MS);
      else Object.assign(reader, { state: "unresponsive", restsUntil: now + REST_MS });
      isAnyFull ||= reader.isFull && reader.state === "waitedFor";
    }
    const share = this.#behind.size === this.#count ? "all" : "some";
    const behind = expiresAt === Infinity ? "none" : share;
    if (behind === this.#told && isAnyFull === this.#toldFull && !mustRenew) return;
    this.#told = behind;
    this.#toldFull = isAnyFull;
    this.#cancelRenewal?.();
    this.#cancelRenewal = undefined;
    if (behind !== "none") {
      const ms = Math.min(RESPONSE_MS, Math.ceil(expiresAt - now));
      this.#cancelRenewal = this.#timers.after(ms, () => this.#review(true));
    }
    // This call comes last, because it can publish queued messages to these readers.
    this.#tell(behind, isAnyFull);
  }
}

function isFull(reader: Reader): boolean {
  return reader.bytes >= (reader.isFull ? FULL_BYTES / 2 : FULL_BYTES);
}

function mayAsk({ progressAt, restsUntil }: Reader, now: number): boolean {
  return now - progressAt < UNRESPONSIVE_MS && now >= restsUntil;
}

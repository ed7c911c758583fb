/**
 * Sends the writes and comparison messages for one neighbour as fast as the link delivers them
 * (link-meter.ts). The backlog is queued here instead of on the link, so that maps neither delay
 * nor displace heartbeats and the messages of topics.
 *
 * Either end can _pause_ the link (shared-line.ts). Both ends then drop their writes and comparison
 * messages for each other, and later comparisons transfer what is still missing.
 * @see docs/protocols/map-relay.md#slow-lines
 * @module
 */
import { earlier, Fifo, later, NEVER, RESPONSE_MS } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import { sizeOfMessage } from "../anti-entropy/index.ts";
import type { AntiEntropyMessage, ComparisonMessage } from "../anti-entropy/index.ts";
import type { RelayContext } from "./context.ts";
import { LATE_MS, LinkMeter } from "./link-meter.ts";
import type { Flow } from "./wire.ts";

/**
 * The bytes that may wait for the operating system to accept them: a quarter of the link backlog at
 * which publishers have to wait. Only this limit paces a link until the neighbour has reported.
 */
const MAX_UNWRITTEN_BYTES = 64 << 10;
/**
 * The maximum size, in bytes, of maps that a gossip node queues for one neighbour. Further messages
 * are dropped (`peerFull`), and a later comparison transfers their writes.
 */
const MAX_NEIGHBOUR_QUEUE_BYTES = 4 << 20;
/** A link stays slow for this long and a round trip, which covers the gaps in a comparison. */
const SLOW_MS = 1.5 * RESPONSE_MS;
/** The longest stall of a transfer on a saturated line, while TCP retransmits a lost packet. */
const STALL_MS = 4 * RESPONSE_MS;
/** How long `hasBeenSlow` remembers a saturated line. */
const REMEMBERED_MS = 30 * RESPONSE_MS;

export class PacedLink {
  /** Whether the neighbour had stopped reading at the latest `review`. */
  isSilent = false;
  /** Whether the neighbour is closing, and has asked this node to take a map over. */
  isHandingOver = false;
  isPausedHere = false;
  /** Whether the link has come up while another link was loaded, which inflates its round trip. */
  isNewUnderLoad = false;
  /** When the neighbour last acknowledged further bytes. */
  deliveredAt: number = -Infinity;
  readonly #peer: PeerId;
  private readonly meter = new LinkMeter();
  private readonly queue = new Fifo<readonly [message: AntiEntropyMessage, bytes: number]>();
  private queuedBytes = 0;
  /** The number of bytes sent since the link was last known to be empty. */
  private unwrittenBytes = 0;
  /** For each map, the value of `meter.sentBytes` once its latest rows have been sent. */
  private readonly ends = new Map<string, number>();
  /** The neighbour's latest report. The first report comes with its first status message. */
  private theirs: Flow | undefined = undefined;
  private hasReportedSlow = false;
  private greetedAt = -Infinity;
  private acknowledgedAt = 0 as Instant;
  private expectsRowsUntil = 0 as Instant;
  /** The time since which each review has found the same part of the window arriving. */
  private arrivingSince: Instant = NEVER;
  private sendsSlowlyUntil = 0 as Instant;
  private receivesSlowlyUntil = 0 as Instant;
  /** The latest time at which either end has reported the link as slow or paused. */
  private reportedSlowAt = -Infinity;

  constructor(peer: PeerId) {
    this.#peer = peer;
  }

  get isPaused(): boolean {
    return this.isPausedHere || this.theirs?.isPaused === true;
  }

  get isUsable(): boolean {
    return !this.isPaused && !this.isSilent;
  }

  /** Whether the neighbour has yet to acknowledge a mark. */
  get isAwaiting(): boolean {
    return this.theirs !== undefined && this.meter.isAwaiting;
  }

  /** The shortest round trip, if the neighbour has acknowledged a mark. */
  get roundTripMs(): number | undefined {
    return this.meter.shortestMs;
  }

  /** Whether the neighbour has reported on the link. */
  get isMetered(): boolean {
    return this.theirs !== undefined;
  }

  get slowBytesPerMs(): number {
    return this.meter.slowBytesPerMs;
  }

  isNew(now: Instant): boolean {
    return now < this.#slowUntil(this.greetedAt);
  }

  /** Whether a transfer in either direction is filling a slow line. */
  isSlow(context: RelayContext): boolean {
    return this.#sendsSlowly(context.now) || this.receivesSlowly(context);
  }

  /** Whether the next transfer will probably be slow, because a recent one was. */
  hasBeenSlow(now: Instant): boolean {
    return this.meter.slowBytesPerMs > 0 || now - this.reportedSlowAt < REMEMBERED_MS;
  }

  /** Whether a transfer is slow, or may turn out to be slow. */
  isLoaded(context: RelayContext): boolean {
    return this.isUsable && (this.meter.isBehind(context.now) || this.isSlow(context));
  }

  /** Whether even small messages wait in a queue on their way. */
  isDelayed(now: Instant): boolean {
    if (this.theirs === undefined) return false;
    const { meter, roundTripMs = Infinity } = this;
    if (this.isNewUnderLoad && roundTripMs > LATE_MS) return true;
    return meter.isOverdue(now) || now < this.#slowUntil(meter.queuedAt);
  }

  /** Whether the neighbour's messages are waiting for a slow line. */
  receivesSlowly({ now, effects }: RelayContext): boolean {
    if (now < this.receivesSlowlyUntil) return true;
    return (
      this.theirs?.isSlow === true && now - (effects.receivedAt?.(this.#peer) ?? now) < STALL_MS
    );
  }

  /** Whether the link is idle and fast enough for a redundant copy of a write. */
  hasRoomFor(bytes: number): boolean {
    if (this.theirs === undefined) return true;
    const { isAwaiting, slowBytesPerMs, window } = this.meter;
    return !isAwaiting && slowBytesPerMs === 0 && bytes <= window.partBytes;
  }

  /** Whether rows of a map are delayed on this link, so that a comparison would send them again. */
  delays(store: string, now: Instant): boolean {
    return this.meter.isBehind(now) && (this.ends.get(store) ?? 0) > this.meter.acknowledgedBytes;
  }

  /** Returns the report for the first status message. Its mark measures the round trip. */
  greet(now: Instant): Flow {
    this.greetedAt = now;
    this.meter.mark(now);
    return this.#report(now);
  }

  send(message: AntiEntropyMessage, context: RelayContext): void {
    if (this.isPaused && isRepairable(message)) return;
    if (this.queuedBytes >= MAX_NEIGHBOUR_QUEUE_BYTES && message.type !== "handOver")
      return context.effects.drop("peerFull");
    const bytes = sizeOfMessage(message);
    this.queue.push([message, bytes]);
    this.queuedBytes += bytes;
    if (this.theirs !== undefined) this.#noteEnd(message);
    if (message.type === "comparison") this.#noteComparison(message, context.now);
    this.#fillWindow(context);
  }

  setPaused(isPaused: boolean, context: RelayContext): void {
    if (isPaused === this.isPausedHere) return;
    this.isPausedHere = isPaused;
    if (isPaused) this.#dropRepairable();
    this.#sendReport(context);
  }

  onFree(context: RelayContext): void {
    this.unwrittenBytes = 0;
    this.#fillWindow(context);
  }

  onFlow(flow: Flow, context: RelayContext): void {
    const { now } = context;
    const { meter, theirs: last } = this;
    this.theirs = flow;
    if (flow.isSlow || flow.isPaused) this.reportedSlowAt = now;
    if (flow.isPaused && last?.isPaused !== true) this.#dropRepairable();
    const { acknowledgedBytes } = meter;
    if (meter.onAcknowledged(flow.acknowledged, now)) {
      if (meter.acknowledgedBytes > acknowledgedBytes) this.deliveredAt = now;
      this.acknowledgedAt = now;
      if (meter.isAwaiting) this.#noteSending(now);
      else if (this.queue.size === 0) this.ends.clear();
    }
    const isNews = this.#sendsSlowly(now) && !this.hasReportedSlow;
    if (flow.mark !== last?.mark) this.arrivingSince = NEVER;
    if (flow.isLoading) this.expectsRowsUntil = this.#slowUntil(now);
    if (flow.mark !== last?.mark || isNews) this.#sendReport(context);
    this.#fillWindow(context);
  }

  /** Measures the round trip, unless the link has been measured since `since`. */
  probe(since: number, context: RelayContext): void {
    const { isAwaiting, markedAt } = this.meter;
    if (this.theirs !== undefined && !isAwaiting && markedAt <= since) this.#mark(context);
  }

  /** Whether this node has recently answered in a comparison, so that rows may be coming. */
  expectsRows(now: Instant): boolean {
    return this.theirs !== undefined && now < this.expectsRowsUntil;
  }

  /** Updates `isSilent`, and detects a slowly arriving message before its sender can report it. */
  review(receivedAt: number, context: RelayContext): void {
    const { now, effects } = context;
    if (this.hasReportedSlow && !this.#sendsSlowly(now)) this.#sendReport(context);
    this.isSilent = this.theirs !== undefined && this.meter.isSilent(receivedAt, now);
    const isArriving = this.expectsRows(now) && effects.isReceiving?.(this.#peer) === true;
    this.arrivingSince = isArriving ? earlier(this.arrivingSince, now) : NEVER;
    if (now - this.arrivingSince < LATE_MS) return;
    this.receivesSlowlyUntil = this.expectsRowsUntil = this.#slowUntil(now);
  }

  #fillWindow(context: RelayContext): void {
    const { effects, now } = context;
    const { meter, isMetered } = this;
    while (this.unwrittenBytes < MAX_UNWRITTEN_BYTES) {
      if (isMetered && meter.needsMark) {
        this.#noteSending(now);
        this.#mark(context);
      }
      const next = this.queue.first;
      if (next === undefined) return;
      const [message, bytes] = next;
      // The comparison of a single map has its own window, and waiting for this window too would
      // cost a round trip. On a slow link it does wait here, so that a pause can still drop it.
      const isPaced =
        message.type === "comparison" && this.ends.size <= 1 && !this.hasBeenSlow(now);
      if (isMetered && meter.isFull && !isPaced) return;
      // Send a mark before a long message, because the next mark will be delayed behind that
      // message.
      if (isMetered && !meter.isAwaiting && bytes > 2 * meter.window.partBytes)
        this.#mark(context, bytes);
      this.queue.shift();
      this.queuedBytes -= bytes;
      this.unwrittenBytes += bytes;
      meter.sentBytes += bytes;
      effects.sendLinked(this.#peer, message);
      if (this.unwrittenBytes >= MAX_UNWRITTEN_BYTES) effects.awaitLink(this.#peer);
    }
  }

  /** A late mark makes the link slow only if the transfer continues. */
  #noteSending(now: Instant): void {
    const isRecent = now < this.#slowUntil(this.acknowledgedAt);
    if (!isRecent) this.meter.slowBytesPerMs = 0;
    else if (this.meter.slowBytesPerMs > 0) this.sendsSlowlyUntil = this.#slowUntil(now);
  }

  #sendsSlowly(now: Instant): boolean {
    const { isAwaiting, slowBytesPerMs } = this.meter;
    return now < this.sendsSlowlyUntil || (isAwaiting && slowBytesPerMs > 0);
  }

  #slowUntil(from: number): Instant {
    return later(from as Instant, SLOW_MS + (this.roundTripMs ?? 0));
  }

  /**
   * Expects rows if the replicas certainly differ (after the first step), or probably differ (on a
   * new or recently slow link).
   */
  #noteComparison({ parts }: ComparisonMessage, now: Instant): void {
    if (this.isNew(now) || this.hasBeenSlow(now) || parts.some(({ step }) => step > 0))
      this.expectsRowsUntil = this.#slowUntil(now);
  }

  #noteEnd(message: AntiEntropyMessage): void {
    const end = this.meter.sentBytes + this.queuedBytes;
    if (message.type === "news" || message.type === "offer") this.ends.set(message.store, end);
    if (message.type !== "comparison") return;
    for (const { store, step } of message.parts) if (step > 0) this.ends.set(store, end);
  }

  #dropRepairable(): void {
    this.queue.retain(([message]) => !isRepairable(message));
    this.queuedBytes = [...this.queue].reduce((sum, [, bytes]) => sum + bytes, 0);
    this.ends.clear();
  }

  #mark(context: RelayContext, nextBytes?: number): void {
    this.meter.mark(context.now, nextBytes);
    this.#sendReport(context);
  }

  #sendReport({ now, effects }: RelayContext): void {
    effects.sendLinked(this.#peer, { type: "status", replicas: [], flow: this.#report(now) });
  }

  #report(now: Instant): Flow {
    return {
      mark: this.meter.latest,
      acknowledged: this.theirs?.mark ?? 0,
      isLoading:
        this.meter.sentBytes + this.queuedBytes - this.meter.acknowledgedBytes >=
        this.meter.window.partBytes,
      isSlow: (this.hasReportedSlow = this.#sendsSlowly(now)),
      isPaused: this.isPausedHere,
    };
  }
}

/** Whether nobody waits for the message, and a later comparison can replace it. */
function isRepairable({ type }: AntiEntropyMessage): boolean {
  return type === "news" || type === "comparison";
}

/**
 * Sends the payloads for one neighbour as fast as the neighbour receives them.
 *
 *     payloads, then a checkpoint ──▶        one for each part of the `DeliveryWindow`
 *                                 ◀── ack    opens the window
 *
 * The backlog waits here instead of in the socket, where a prune could no longer withdraw it, and
 * where it would delay the link's other messages. A checkpoint also tells the neighbour whether
 * more payloads follow, so that the neighbour does not request them elsewhere (`backlogs.ts`).
 * @module
 */
import {
  DeliveryWindow,
  Fifo,
  NEVER,
  RESPONSE_MS,
  SilenceTimer,
  stateClass,
} from "../../core/kernel/index.ts";
import type { Instant, PeerId, TenantEffects } from "../../core/kernel/index.ts";
import type { PublicationId } from "../broadcast/publication.ts";
import { includes, sizeOf, sliceOf } from "./parcel.ts";
import type { Parcel } from "./parcel.ts";
import type { PlumtreeMessage } from "./wire.ts";

type Effects = TenantEffects<PlumtreeMessage>;

/** The payloads between two checkpoints. */
interface Part {
  readonly ticket: number;
  readonly bytes: number;
  readonly inFlightBytes: number;
  readonly sentAt: Instant;
}

/**
 * A publisher waits for a neighbour that receives this much within a second (`Pacing.isWaitedFor`).
 * The value is fixed, so that a slow neighbour cannot reduce the publisher to its own rate.
 */
const CONGESTED_BYTES: number = 256 << 10;
const BURST_MS = 100;
/** Measurements describe a link for this long after it has become idle. */
const IDLE_MS = 5 * RESPONSE_MS;
/** The time for which a payload that has been sent may still be spreading from its receiver. */
const SPREADING_MS = 2 * RESPONSE_MS;

export class PacedLink {
  static {
    stateClass("PlumtreeLink", this);
  }

  queuedBytes = 0;
  /** The time since which the queue has been congested, or `NEVER`. */
  congestedSince: Instant = NEVER;
  readonly peer: PeerId;
  private window = new DeliveryWindow();
  private timer = new SilenceTimer();
  private readonly queue = new Fifo<Parcel>();
  private readonly parts = new Fifo<Part>();
  /** The parcels that were sent during a backlog, and have not had time to spread. */
  private readonly spreading = new Fifo<{ readonly parcel: Parcel; readonly until: number }>();
  /** How much of the first parcel has been sent. See `sliceOf`. */
  private offset = 0;
  /** Whether a sizeable part has been acknowledged since the link was idle. */
  private isMeasured = false;
  private tickets = 0;
  /** The bytes before the latest checkpoint that are not acknowledged, and the bytes after it. */
  private checkedBytes = 0;
  private uncheckedBytes = 0;
  private checkpointAt = -Infinity;
  private ackedAt = -Infinity;
  private sentAt = -Infinity;
  /** The bytes that have been sent since `burstAt`, which is at most `BURST_MS` before them. */
  private burstBytes = 0;
  private burstAt = -Infinity;
  /** Whether the latest checkpoint said that more payloads follow. */
  private hasPromised = false;

  constructor(peer: PeerId) {
    this.peer = peer;
  }

  get isIdle(): boolean {
    return this.queue.size === 0 && this.parts.size === 0;
  }

  /** The parcel that has been queued for the longest time. */
  get oldest(): Parcel | undefined {
    return this.queue.first;
  }

  /** How long the oldest payload that is queued or has no ack has been waiting. */
  lagMs(now: Instant): number {
    return now - Math.min(this.oldest?.queuedAt ?? now, this.parts.first?.sentAt ?? now);
  }

  /** Whether an ack is overdue. */
  isSilent(now: Instant): boolean {
    const since = Math.max(this.ackedAt, this.parts.first?.sentAt ?? now);
    return now - since >= this.timer.limitMs(IDLE_MS);
  }

  /** Whether the publication is queued, or has only just been sent. */
  carries(id: PublicationId, now: Instant): boolean {
    for (const { parcel, until } of this.spreading)
      if (now < until && includes(parcel, id)) return true;
    for (const parcel of this.queue) if (includes(parcel, id)) return true;
    return false;
  }

  send(parcel: Parcel, now: Instant, effects: Effects): void {
    this.forgetIfIdle(now);
    this.queue.push(parcel);
    this.queuedBytes += parcel.bytes;
    this.fillWindow(now, effects);
  }

  /** The size of the next page of a repair, and whether the window has room for the page. */
  nextPage(now: Instant): { readonly bytes: number; readonly fits: boolean } {
    this.forgetIfIdle(now);
    const { bytes, partBytes } = this.window;
    return { bytes: partBytes, fits: this.checkedBytes + this.uncheckedBytes < bytes };
  }

  /** Counts a page of a repair, which shares the window, and requests an ack for it. */
  onPageSent(bytes: number, now: Instant, effects: Effects): void {
    this.uncheckedBytes += bytes;
    this.sentAt = now;
    this.checkpoint(this.hasPromised, now, effects);
  }

  /** Removes and returns the queued parcels of a tree. */
  withdraw(tree: string, now: Instant, effects: Effects): Parcel[] {
    const withdrawn = [...this.queue].filter((parcel) => parcel.tree === tree);
    if (withdrawn.length === 0) return withdrawn;
    if (this.queue.first?.tree === tree) this.offset = 0;
    this.queue.retain((parcel) => parcel.tree !== tree);
    for (const { bytes } of withdrawn) this.queuedBytes -= bytes;
    this.fillWindow(now, effects);
    return withdrawn;
  }

  onAck(ticket: number, now: Instant, effects: Effects): void {
    if ((this.parts.first?.ticket ?? Infinity) > ticket) return effects.drop("lateReply");
    for (let part; (part = this.parts.first) !== undefined && part.ticket <= ticket;) {
      this.parts.shift();
      this.checkedBytes -= part.bytes;
      this.isMeasured ||= 2 * part.inFlightBytes >= this.window.partBytes;
      this.window.onAcknowledged(part.inFlightBytes, now - part.sentAt);
      this.timer.onProgress(now - part.sentAt);
    }
    this.ackedAt = now;
    this.fillWindow(now, effects);
    const isDrained = this.queue.size === 0 && (this.isMeasured || this.parts.size === 0);
    if (this.hasPromised && isDrained) this.checkpoint(false, now, effects);
  }

  /** Repeats an overdue checkpoint, because a link whose backlog is full drops messages. */
  onTimeout(now: Instant, effects: Effects): void {
    this.forgetSpread(now);
    const isDue = now - this.checkpointAt >= this.timer.limitMs(IDLE_MS);
    if (isDue && this.isSilent(now)) this.checkpoint(this.hasPromised, now, effects);
  }

  private fillWindow(now: Instant, effects: Effects): void {
    const window = this.window;
    for (let parcel; (parcel = this.queue.first) !== undefined;) {
      // An unmeasured path gets one part, because the copies for several links may share one line.
      const bytes = this.isMeasured ? window.bytes : window.partBytes;
      if (this.checkedBytes + this.uncheckedBytes >= bytes) {
        if (this.uncheckedBytes > 0 || !this.hasPromised) this.checkpoint(true, now, effects);
        break;
      }
      if (now - this.burstAt >= BURST_MS) [this.burstAt, this.burstBytes] = [now, 0];
      this.burstBytes += parcel.bytes;
      if (this.isUnmeasuredBurst && !this.hasPromised) this.checkpoint(true, now, effects);
      this.transmit(parcel, now, effects);
      if (this.uncheckedBytes >= window.partBytes)
        this.checkpoint(this.queue.size > 0 || this.isUnmeasuredBurst, now, effects);
    }
    if (this.queue.size === 0) this.congestedSince = NEVER;
    else if (this.congestedSince === NEVER && this.queuedBytes > CONGESTED_BYTES)
      this.congestedSince = now;
  }

  /**
   * On a path of unknown speed, a checkpoint precedes a burst, because announcements could overtake
   * a checkpoint that follows the burst.
   */
  private get isUnmeasuredBurst(): boolean {
    return !this.isMeasured && 2 * this.burstBytes >= this.window.partBytes;
  }

  /** Sends the first parcel, or as much of it as makes up a part of the window. */
  private transmit(parcel: Parcel, now: Instant, effects: Effects): void {
    const [message, end] = sliceOf(parcel, this.offset, this.window.partBytes);
    const bytes = message === parcel.message ? parcel.bytes : sizeOf(message);
    this.uncheckedBytes += bytes;
    this.sentAt = now;
    this.offset = end ?? 0;
    effects.sendLinked(this.peer, message);
    if (end !== undefined) return;
    this.queue.shift();
    this.queuedBytes -= parcel.bytes;
    if (!this.hasPromised) return;
    this.forgetSpread(now);
    this.spreading.push({ parcel, until: now + this.pauseMs + SPREADING_MS });
  }

  private forgetIfIdle(now: Instant): void {
    if (!this.isIdle || now - this.sentAt < IDLE_MS) return;
    this.window = new DeliveryWindow();
    this.timer = new SilenceTimer();
    this.isMeasured = false;
  }

  private forgetSpread(now: Instant): void {
    while ((this.spreading.first?.until ?? Infinity) <= now) this.spreading.shift();
  }

  /** The longest pause in this link's bytes that the neighbour should expect. */
  private get pauseMs(): number {
    return this.timer.limitMs(this.isMeasured ? 1 : 2 * RESPONSE_MS);
  }

  private checkpoint(hasMore: boolean, now: Instant, effects: Effects): void {
    const [ticket, bytes] = [++this.tickets, this.uncheckedBytes];
    this.checkedBytes += bytes;
    this.uncheckedBytes = 0;
    this.parts.push({ ticket, bytes, inFlightBytes: this.checkedBytes, sentAt: now });
    this.checkpointAt = now;
    this.hasPromised = hasMore;
    const pauseMs = hasMore ? Math.ceil(this.pauseMs) : 0;
    effects.sendLinked(this.peer, { type: "checkpoint", ticket, pauseMs });
  }
}

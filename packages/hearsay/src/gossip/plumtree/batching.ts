/**
 * Combines Plumtree's outgoing messages. Neither class changes which neighbour receives what.
 *
 * - `Announcements` sends the first announcement to a peer immediately, and those of the next
 *   `announceEveryMs` in one message. Consecutive publications of one origin become one range, if
 *   the peer can decode ranges.
 * - `OutgoingBatch` sends a single publication of this node immediately, and collects a burst until
 *   the event-loop iteration ends. That adds no delay, because sockets do not send earlier either.
 * @module
 */
import { later, NEVER } from "../../core/kernel/index.ts";
import type { Instant, PeerId, TenantEffects } from "../../core/kernel/index.ts";
import { BURST_BYTES } from "../broadcast/packed-payloads.ts";
import { isLargePayload } from "../broadcast/publication.ts";
import { MAX_ANNOUNCED, MAX_ANNOUNCED_RANGE, singlesOf } from "./wire.ts";
import type { Announcement, Batch, Gossip, PlumtreeMessage } from "./wire.ts";

type Effects = TenantEffects<PlumtreeMessage>;

/** An announcement that is extended while it waits to be sent. */
type Range = { -readonly [Field in keyof Announcement]: Announcement[Field] };

type Announce = (
  peer: PeerId,
  ranges: readonly Announcement[],
  now: Instant,
  effects: Effects,
) => void;

export class Announcements {
  readonly #announce: Announce;
  readonly #everyMs: number;
  readonly #readsRanges: (peer: PeerId) => boolean;
  /**
   * The queued announcements for each peer that was sent an announcement recently. The map is
   * allocated on first use.
   */
  private waiting: Map<PeerId, Range[]> | undefined;
  private flushAt: Instant = NEVER;

  constructor(everyMs: number, readsRanges: (peer: PeerId) => boolean, announce: Announce) {
    this.#announce = announce;
    this.#everyMs = everyMs;
    this.#readsRanges = readsRanges;
  }

  get deadline(): Instant {
    return this.flushAt;
  }

  /** @param isLate whether the publication was fetched outside the tree */
  add(
    peer: PeerId,
    message: Gossip | Batch,
    isLate: boolean,
    now: Instant,
    effects: Effects,
  ): void {
    if (message.type === "batch" && !this.#readsRanges(peer)) {
      for (const gossip of singlesOf(message)) this.add(peer, gossip, isLate, now, effects);
      return;
    }
    const range = announcementOf(message, isLate);
    if (this.#everyMs === 0) return this.#announce(peer, [range], now, effects);
    this.waiting ??= new Map();
    const waiting = this.waiting.get(peer);
    if (waiting === undefined) {
      this.waiting.set(peer, []);
      if (this.flushAt === NEVER) this.flushAt = later(now, this.#everyMs);
      return this.#announce(peer, [range], now, effects);
    }
    if (isLate) this.flushAt = now;
    const last = waiting.findLast((earlier) => follows(earlier, range));
    if (last !== undefined && this.#readsRanges(peer)) {
      last.more += 1 + range.more;
      return;
    }
    waiting.push(range);
    if (waiting.length >= MAX_ANNOUNCED) this.#announce(peer, waiting.splice(0), now, effects);
  }

  flush(now: Instant, effects: Effects): void {
    if (now < this.flushAt || this.waiting === undefined) return;
    for (const [peer, waiting] of this.waiting) {
      if (waiting.length === 0) this.waiting.delete(peer);
      else this.#announce(peer, waiting.splice(0), now, effects);
    }
    this.flushAt = this.waiting.size === 0 ? NEVER : later(now, this.#everyMs);
  }

  /** Sends a peer's announcements before they are due. */
  sendTo(peer: PeerId, now: Instant, effects: Effects): void {
    const waiting = this.waiting?.get(peer) ?? [];
    if (waiting.length > 0) this.#announce(peer, waiting.splice(0), now, effects);
  }

  forget(peer: PeerId): void {
    this.waiting?.delete(peer);
  }
}

function announcementOf(message: Gossip | Batch, isLate: boolean): Range {
  const { origin, epoch, number, hops, tree, askAfterMs } = message;
  const more = message.type === "batch" ? message.payloads.length - 1 : 0;
  const isLarge = (message.type === "gossip" && isLargePayload(message.payload)) || undefined;
  return { origin, epoch, number, hops, tree, isLate, askAfterMs, more, isLarge };
}

function follows(range: Range, next: Range): boolean {
  return (
    range.number + range.more + 1 === next.number &&
    range.origin === next.origin &&
    range.epoch === next.epoch &&
    range.hops === next.hops &&
    range.tree === next.tree &&
    range.isLate === next.isLate &&
    range.isLarge === next.isLarge &&
    range.askAfterMs === next.askAfterMs &&
    range.more + 1 + next.more <= MAX_ANNOUNCED_RANGE
  );
}

type Send = (message: Gossip | Batch, now: Instant, effects: Effects) => void;

/**
 * A publication is part of a burst if it follows another publication within this time, which is the
 * resolution of timers.
 */
const BURST_MS = 1;
/**
 * The value that replaces `BURST_MS` after a batch, so that a burst can span several iterations of
 * a busy event loop.
 */
const NEXT_BURST_MS = 20;
/** A larger payload is sent alone, because only then can a slow link send it in pieces. */
const MAX_BATCHED_BYTES: number = 16 << 10;
/** The largest header of a payload in a batch. */
const PAYLOAD_HEADER_BYTES = 3;
/**
 * The maximum number of publications that are sent in one batch. Further publications follow in the
 * next batch. Larger batches would bring little additional saving.
 */
const MAX_BURST = 64;

type Growing = Batch & { readonly payloads: (Uint8Array | undefined)[] };

export class OutgoingBatch {
  /** The time at which the pending batch is due to be sent. */
  deadline: Instant = NEVER;
  readonly #maxBytes: number;
  readonly #send: Send;
  private batch: Growing | undefined;
  private bytes = 0;
  private burstUntil = 0 as Instant;

  /** @param maxPayloadBytes the payload that fits into a frame */
  constructor(maxPayloadBytes: number, send: Send) {
    this.#maxBytes = Math.min(BURST_BYTES, maxPayloadBytes);
    this.#send = send;
  }

  add(gossip: Gossip, now: Instant, effects: Effects): void {
    const isBurst = now < this.burstUntil;
    if (!isBurst) this.burstUntil = later(now, BURST_MS);
    const size = PAYLOAD_HEADER_BYTES + (gossip.payload?.length ?? 0);
    if (this.batch !== undefined && !this.#fits(this.batch, gossip, size)) {
      this.release(now, effects);
    }
    if (this.batch !== undefined) this.batch.payloads.push(gossip.payload);
    else if (isBurst && size <= MAX_BATCHED_BYTES) this.#begin(gossip, now);
    else return this.#send(gossip, now, effects);
    this.bytes += size;
  }

  /** Sends the pending batch, if there is one. */
  release(now: Instant, effects: Effects): void {
    const batch = this.batch;
    if (batch === undefined) return;
    this.batch = undefined;
    this.bytes = 0;
    this.deadline = NEVER;
    const isOne = batch.payloads.length === 1;
    this.burstUntil = later(now, isOne ? BURST_MS : NEXT_BURST_MS);
    const [first] = isOne ? singlesOf(batch) : [];
    this.#send(first ?? batch, now, effects);
  }

  #begin(gossip: Gossip, now: Instant): void {
    const { origin, epoch, number, topic, hops, tree, askAfterMs, payload, stamp } = gossip;
    const payloads = [payload];
    this.batch = {
      type: "batch",
      origin,
      epoch,
      number,
      topic,
      hops,
      tree,
      askAfterMs,
      payloads,
      stamp,
    };
    this.deadline = now;
  }

  #fits(
    { epoch, number, topic, tree, askAfterMs, payloads, stamp }: Batch,
    gossip: Gossip,
    size: number,
  ): boolean {
    return (
      payloads.length < MAX_BURST &&
      size <= MAX_BATCHED_BYTES &&
      this.bytes + size <= this.#maxBytes &&
      number + payloads.length === gossip.number &&
      epoch === gossip.epoch &&
      stamp === gossip.stamp &&
      topic === gossip.topic &&
      tree === gossip.tree &&
      askAfterMs === gossip.askAfterMs
    );
  }
}

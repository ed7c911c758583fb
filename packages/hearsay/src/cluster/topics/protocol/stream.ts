/**
 * One node's state of a stream. A stream consists of the messages that one process publishes on one
 * topic.
 *
 *     1 ………… floor │ floor + 1 ………… head │ head + 1
 *     gone         │ in the log          │ the only position that is accepted next
 *
 * @module
 */
import type { Traced } from "../../../core/codec/index.ts";
import { CONVERGENCE_MS, later, NO_PEER } from "../../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../../core/kernel/index.ts";
import { viewOfStored } from "../../../gossip/broadcast/payload-pages.ts";
import type { StoredPayload } from "../../../gossip/broadcast/payload-pages.ts";
import type { StreamEnd, StreamName } from "./wire.ts";

/** An estimate of the memory that a batch takes in addition to its payloads. */
const BATCH_OVERHEAD_BYTES = 256;
/** How long a batch is recent. That is several times what it takes to bypass a paused relay. */
const RECENT_MS = CONVERGENCE_MS;

/** A batch of messages that were published together. A batch is never split or joined. */
export interface Batch extends Traced {
  readonly position: number;
  readonly count: number;
  readonly number: number;
  readonly hops: number;
  readonly publishedAt: Instant;
  readonly cameAt: Instant;
  /** Whether the publisher holds the batch for a subscriber that declines it. */
  readonly isHeld: boolean;
  readonly payloads: Uint8Array | undefined;
}

/**
 * A batch in the log. `RunPool` reuses the record, so do not keep a reference beyond the current
 * input.
 */
export interface KeptBatch extends Omit<Batch, "payloads">, Readonly<StoredPayload> {
  readonly stream: TopicStream;
}

/** A peer to which this node sends the stream. */
export interface StreamFeed {
  readonly peer: PeerId;
  /** The next position to send to the peer. */
  next: number;
  reach: number;
  isTree: boolean;
  /** Whether batches are only announced, until the peer asks for one. */
  isOffered: boolean;
}

/** The positions below `position` were published by `publishedAt`, which is before `since`. */
export interface StreamStart {
  readonly since: number;
  readonly position: number;
  readonly publishedAt: number;
}

export interface TopicStream {
  readonly name: StreamName;
  readonly isOwn: boolean;
  head: number;
  floor: number;
  /**
   * The publisher's number of the message at `floor`. `floorAt` is the time at which that message
   * was published.
   */
  floorNumber: number;
  floorAt: number;
  /** The batches of this stream that are in the log, starting at the index `firstBatch`. */
  batches: (KeptBatch | undefined)[];
  firstBatch: number;
  /** The size of `batches`. */
  bytes: number;
  /** At the publisher: the number of batches that are still held although they are not recent. */
  overdue: number;
  /** Whether the publisher waits for the slowest subscriber. */
  isPaced: boolean;
  /** The publisher's `askAfterMs` option, or 0 if the publisher has not set it. */
  askAfterMs: number;
  /**
   * The part of the ring to which this node forwards the stream on behalf of its parent in the
   * tree. `graftReach` is the part that the grafted peer has assigned.
   */
  treeReach: number;
  graftReach: number;
  grafted: PeerId;
  feeds: StreamFeed[];
  /** The version of `EagerPush` for which `feeds` were computed. */
  feedsVersion: number;
  /**
   * Whether positions were announced to a peer without being sent to it, so that the peer may have
   * a gap.
   */
  wasAnnounced: boolean;
  /** When the current substitutes last got an announcement, if they can take combined ones. */
  substitutesToldAt: number;
  /** At the publisher: all responsive subscribers have the stream up to this position. */
  confirmed: number;
  /** At the publisher: a subscriber may have declined the batches up to this position. */
  declined: number;
  /** At the publisher: the head at the time when a subscriber last left gracefully. */
  leftAtHead: number;
  /** At the publisher: the head, if it was recent when a subscriber last refused a connection. */
  refusedAtHead: number;
  /** The publisher's number of the last message that subscribers on this node have received. */
  delivered: number;
  /** At a subscriber: messages up to this number may have been delivered in a forgotten stream. */
  watermark: number;
  /** At a subscriber: the peer from which the latest batch came. */
  source: PeerId;
  /** For subscriptions without history: which positions are older, once that is known. */
  start: StreamStart | undefined;
  /** Whether `StreamRetention` has the stream in its queue. */
  isKept: boolean;
}

/** With `history: false`, a subscriber may get the messages of this time before its subscription. */
const MAX_MARGIN_MS = 750;

export function newStream(name: StreamName, isOwn: boolean): TopicStream {
  return {
    name,
    isOwn,
    head: 0,
    floor: 0,
    floorNumber: 0,
    floorAt: -Infinity,
    batches: [],
    firstBatch: 0,
    bytes: 0,
    overdue: 0,
    isPaced: true,
    askAfterMs: 0,
    treeReach: 0,
    graftReach: 0,
    grafted: NO_PEER,
    feeds: [],
    feedsVersion: 0,
    wasAnnounced: false,
    substitutesToldAt: -Infinity,
    confirmed: 0,
    declined: 0,
    leftAtHead: 0,
    refusedAtHead: 0,
    delivered: 0,
    watermark: 0,
    source: NO_PEER,
    start: undefined,
    isKept: false,
  };
}

/**
 * Returns the batch that contains a position. The position must be above `floor` and at most
 * `head`.
 */
export function batchAt({ batches, firstBatch }: TopicStream, position: number): KeptBatch {
  let high = batches.length - 1;
  const last = batches[high] as KeptBatch;
  if (last.position <= position) return last;
  for (let low = firstBatch; low < high;) {
    const middle = (low + high + 1) >>> 1;
    if ((batches[middle] as KeptBatch).position <= position) low = middle;
    else high = middle - 1;
  }
  return batches[high] as KeptBatch;
}

/** Returns a view of a batch's payloads, which is valid until the batch is evicted. */
export function payloadsOf(batch: KeptBatch): Uint8Array | undefined {
  return viewOfStored(batch);
}

export function sizeOf({ length, trace = "" }: KeptBatch): number {
  return BATCH_OVERHEAD_BYTES + length + trace.length;
}

export function recentUntil({ publishedAt }: KeptBatch): Instant {
  return later(publishedAt, RECENT_MS);
}

export function isRecent(batch: KeptBatch, now: Instant): boolean {
  return now < recentUntil(batch);
}

export function hasRecentHead(stream: TopicStream, now: Instant): boolean {
  return stream.head > stream.floor && isRecent(batchAt(stream, stream.head), now);
}

/** The publisher's number of the message at `head`. */
export function headNumber(stream: TopicStream): number {
  if (stream.floor === stream.head) return stream.floorNumber;
  const { number, count } = batchAt(stream, stream.head);
  return number + count - 1;
}

/** When the message at `head` arrived. If it has left the log, when it was published. */
export function grewAt(stream: TopicStream): number {
  return stream.head > stream.floor ? batchAt(stream, stream.head).cameAt : stream.floorAt;
}

/** Describes the head of a stream. The stream must have at least one position. */
export function streamEndOf(stream: TopicStream, now: Instant): StreamEnd {
  const { head, floor, floorAt } = stream;
  const publishedAt = floor === head ? floorAt : batchAt(stream, head).publishedAt;
  return { stream: stream.name, head, number: headNumber(stream), ageMs: ageOf(publishedAt, now) };
}

/**
 * Returns the age of a message, reduced by a margin and rounded down. A message that was published
 * after a subscriber opened the topic must not appear older than the subscription, even if this
 * node's clock runs faster than the subscriber's clock. Two clocks differ by a tenth for moments,
 * and by less than a thousandth in the long run.
 * @param cameAt the time from which this node's clock has measured the age
 */
export function ageOf(publishedAt: number, now: Instant, cameAt: number = publishedAt): number {
  const ms = Math.min(Math.max(0, Math.floor(now - publishedAt)), 0xffff_ffff_ffff);
  const heldMs = Math.min(ms, now - cameAt);
  return ms - Math.floor(Math.min(heldMs / 10, 250 + heldMs / 1000, MAX_MARGIN_MS));
}

/** Returns the last position that is known to be older than the given age, with its own age. */
export function lastOlderThan(
  stream: TopicStream,
  olderThanMs: number,
  now: Instant,
): { position: number; ageMs: number } | undefined {
  const { batches, firstBatch, floor, floorAt } = stream;
  for (let i = batches.length - 1; i >= firstBatch; i--) {
    const { position, count, publishedAt, cameAt } = batches[i] as KeptBatch;
    const ageMs = ageOf(publishedAt, now, cameAt);
    if (ageMs > olderThanMs) return { position: position + count - 1, ageMs };
  }
  const ageMs = floor === 0 ? 0 : ageOf(floorAt, now);
  return ageMs > olderThanMs ? { position: floor, ageMs } : undefined;
}

export function isRelay({ reach }: { readonly reach: number }): boolean {
  return reach > 0;
}

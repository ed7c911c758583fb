/**
 * The messages that topics send in sessions. Each is encoded as `08 62 kind [fields]`. They share
 * their channel id with Plumtree on the overlay.
 *
 *     run ──▶       a batch of messages, in the order of the stream
 *     have ──▶      the stream has reached this position (Plumtree's IHAVE)
 *     ◀── graft     send the stream from this position, and keep sending
 *     gone ──▶      the log no longer has the messages up to this position
 *     ◀── prune     stop sending, because the tree delivers the stream again
 *     wave ──▶      the publisher asks for confirmation up to this position
 *     ◀── echo      all subscribers in the subtree have reached that position
 *     ◀── readersBehind   the subscriber's readers are far behind, or have caught up
 *     ◀── declined  a reader is full, so the subscriber will ask for the batches later
 *     ◀── startQuery  where does the stream start for a subscription without history?
 *     startAnswer ──▶ after this position
 *
 * @module
 */
import type { Traced } from "../../../core/codec/index.ts";
import {
  bool,
  bytes,
  channelMessage,
  int,
  list,
  optional,
  record,
  text,
  uint16,
  uint32,
  traceField,
} from "../../../core/codec/index.ts";
import {
  BURST_SLAB_BYTES,
  MAX_NAME_BYTES,
  registeredChannel,
  Slab,
} from "../../../core/kernel/index.ts";
import type {
  DirectoryEffects,
  Instant,
  MessageType,
  PathQueries,
  RouteEffects,
} from "../../../core/kernel/index.ts";
import { WHOLE_RING } from "../../../core/multicast/index.ts";
import type { TopicOrigin } from "./events.ts";
import {
  LONGEST_BATCH_BYTES,
  MAX_BATCH_MESSAGES,
} from "../../../gossip/broadcast/packed-payloads.ts";

/**
 * Identifies a stream: the messages that one process publishes on one topic. Positions in a stream
 * count its messages from 1.
 */
export interface StreamName extends TopicOrigin {
  /** A random number of 48 bits. */
  readonly id: number;
  readonly topic: string;
}

/** Describes to a receiver the edge on which a message has arrived. */
export interface Edge {
  /** Whether the edge belongs to the multicast tree, as opposed to being grafted. */
  readonly isTree: boolean;
  /** The length of the part of the ring to which the receiver must forward the stream. */
  readonly reach: number;
}

export interface BatchMessage extends Edge, Traced {
  readonly type: "run";
  readonly stream: StreamName;
  readonly position: number;
  readonly count: number;
  readonly number: number;
  readonly ageMs: number;
  readonly hops: number;
  readonly askAfterMs: number;
  readonly payloads: Uint8Array | undefined;
  /** Whether the publisher has the pace `fastest`. */
  readonly isUnpaced?: boolean | undefined;
  /** Whether a subscriber may decline the batch. */
  readonly isHeld?: boolean | undefined;
}

/** The latest position of a stream, with the number and the age of its message. */
export interface StreamHead {
  readonly head: number;
  readonly number: number;
  readonly ageMs: number;
}

export interface StreamEnd extends StreamHead {
  readonly stream: StreamName;
}

export interface HaveMessage extends StreamEnd, Edge {
  readonly type: "have";
  /** How long the receiver waits for the tree before it grafts. */
  readonly waitMs: number;
  /** The announcements that the sender has combined into this one, oldest first. */
  readonly delayed?: readonly DelayedHead[] | undefined;
}

/** An announcement that was due `delayMs` ago. That time counts towards the receiver's wait. */
export interface DelayedHead {
  readonly head: number;
  readonly delayMs: number;
}

export const MAX_DELAYED_HEADS = 5;

export interface GraftMessage {
  readonly type: "graftStream";
  readonly id: number;
  readonly position: number;
}

/** The last position that is gone, with the number and the age of its message. */
export interface GapEnd {
  readonly position: number;
  readonly number: number;
  readonly ageMs: number;
}

/**
 * Reports that messages have left the sender's log. The position 0 means that the sender does not
 * have the stream at all.
 */
export interface GoneMessage extends GapEnd {
  readonly type: "gone";
  readonly stream: StreamName;
}

export function notKept(id: number): GoneMessage {
  const stream = { id, topic: "", origin: "", epoch: 0 };
  return { type: "gone", stream, position: 0, number: 0, ageMs: 0 };
}

interface PruneMessage {
  readonly type: "pruneStream";
  readonly id: number;
}

/** Tells the publisher to hold a stream, and the sender to send no more of it until a graft. */
interface DeclinedMessage {
  readonly type: "streamDeclined";
  readonly id: number;
}

export interface StreamMulticastMessage extends StreamEnd {
  readonly type: "streamMulticast";
  readonly id: number;
  readonly reach: number;
}

interface StreamAckMessage {
  readonly type: "streamAck";
  readonly id: number;
}

/** Tells a publisher whether any, and whether all, of a subscriber's readers are far behind. */
export interface ReadersMessage {
  readonly type: "readersBehind";
  readonly topic: string;
  readonly isAny: boolean;
  readonly isAll: boolean;
}

/** Asks for the last position of a stream that is older than the given age. */
export interface StartQuery {
  readonly type: "startQuery";
  readonly id: number;
  readonly olderThanMs: number;
  /** The members that the query passed before its sender, which prevents a loop. */
  readonly path: readonly string[];
}

/** The position is 0 if no message is known to be that old. */
export interface StartAnswer extends Omit<StartQuery, "type"> {
  readonly type: "startAnswer";
  readonly position: number;
  readonly ageMs: number;
}

export const MAX_QUERY_RELAYS = 16;

/** The messages that a subscriber receives about a stream. */
export type SubscriberMessage = BatchMessage | HaveMessage | GoneMessage | StreamMulticastMessage;

export type PubSubMessage =
  | SubscriberMessage
  | GraftMessage
  | PruneMessage
  | StreamAckMessage
  | ReadersMessage
  | DeclinedMessage
  | StartQuery
  | StartAnswer;

const CHANNEL = registeredChannel("plumtree");
/** This value equals `MAX_TOPIC_BYTES` of the broadcast protocols. */
const TOPIC_BYTES = 128;

const count = int(0, WHOLE_RING);
const edge = { isTree: bool(), reach: count };
const query = { id: count, olderThanMs: count, path: list(text(MAX_NAME_BYTES), MAX_QUERY_RELAYS) };
const stream = record<StreamName>({
  id: count,
  topic: text(TOPIC_BYTES),
  origin: text(MAX_NAME_BYTES),
  epoch: uint32(),
});

export const BATCH_MESSAGE: MessageType<BatchMessage> = channelMessage<BatchMessage>(
  CHANNEL,
  64,
  "run",
  {
    stream,
    position: count,
    count: int(0, MAX_BATCH_MESSAGES),
    number: count,
    ageMs: count,
    hops: uint16(),
    askAfterMs: uint32(),
    ...edge,
    payloads: bytes(LONGEST_BATCH_BYTES, /* @__PURE__ */ new Slab(BURST_SLAB_BYTES)),
    trace: traceField(),
    isUnpaced: optional(bool()),
    isHeld: optional(bool()),
  },
  undefined,
  3,
);

export const PUB_SUB_MESSAGES: readonly MessageType<PubSubMessage>[] = [
  BATCH_MESSAGE,
  channelMessage<HaveMessage>(
    CHANNEL,
    65,
    "have",
    {
      stream,
      head: count,
      waitMs: uint32(),
      ...edge,
      number: count,
      ageMs: count,
      delayed: optional(
        list(record<DelayedHead>({ head: count, delayMs: uint32() }), MAX_DELAYED_HEADS),
      ),
    },
    undefined,
    1,
  ),
  channelMessage<GraftMessage>(CHANNEL, 66, "graftStream", { id: count, position: count }),
  channelMessage<GoneMessage>(CHANNEL, 67, "gone", {
    stream,
    position: count,
    number: count,
    ageMs: count,
  }),
  channelMessage<PruneMessage>(CHANNEL, 68, "pruneStream", { id: count }),
  channelMessage<StreamMulticastMessage>(CHANNEL, 69, "streamMulticast", {
    stream,
    head: count,
    number: count,
    ageMs: count,
    id: count,
    reach: count,
  }),
  channelMessage<StreamAckMessage>(CHANNEL, 70, "streamAck", { id: count }),
  channelMessage<ReadersMessage>(CHANNEL, 71, "readersBehind", {
    topic: text(TOPIC_BYTES),
    isAny: bool(),
    isAll: bool(),
  }),
  channelMessage<DeclinedMessage>(CHANNEL, 72, "streamDeclined", { id: count }),
  channelMessage<StartQuery>(CHANNEL, 73, "startQuery", query),
  channelMessage<StartAnswer>(CHANNEL, 74, "startAnswer", {
    ...query,
    position: count,
    ageMs: count,
  }),
];

/** The context that the components of `PubSub` get with each input. */
export interface PubSubContext {
  readonly now: Instant;
  readonly effects: DirectoryEffects<PubSubMessage> & RouteEffects & PathQueries;
}

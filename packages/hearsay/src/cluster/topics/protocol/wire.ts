/**
 * Messages of topics in sessions, each `08 62 kind [fields]`. They share the channel id of Plumtree
 * on the overlay.
 *
 *     run ──▶       messages of a stream, in its order
 *     have ──▶      the stream has reached this position             Plumtree's IHAVE
 *     ◀── graft     send it from this position on, and go on
 *     gone ──▶      the log has nothing up to this position
 *     ◀── prune     stop: the tree brings it again
 *     wave ──▶      its publisher is about to end at this position
 *     ◀── echo      all below have it
 *
 * @module
 */
import type { Traced } from "../../../core/codec/index.ts";
import {
  bool,
  bytes,
  channelMessage,
  int,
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
  RouteEffects,
} from "../../../core/kernel/index.ts";
import { WHOLE_RING } from "../../../core/multicast/index.ts";
import type { TopicOrigin } from "./events.ts";
import { LONGEST_RUN_BYTES, MAX_RUN_MESSAGES } from "../../../gossip/broadcast/packed-payloads.ts";

/** What one process publishes on one topic. Positions count its messages from 1. */
export interface StreamName extends TopicOrigin {
  /** A random number of 48 bits. */
  readonly id: number;
  readonly topic: string;
}

/** What a receiver learns of the edge that a message came on. */
export interface Edge {
  /** Whether it belongs to the multicast tree, and was not grafted. */
  readonly isTree: boolean;
  /** How far the receiver must pass the stream on. */
  readonly reach: number;
}

export interface RunMessage extends Edge, Traced {
  readonly type: "run";
  readonly stream: StreamName;
  readonly position: number;
  readonly count: number;
  readonly number: number;
  readonly ageMs: number;
  readonly hops: number;
  readonly askAfterMs: number;
  readonly payloads: Uint8Array | undefined;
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
}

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

/** With the position 0, the sender does not have the stream at all. */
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

export interface StreamMulticastMessage extends StreamEnd {
  readonly type: "streamWave";
  readonly id: number;
  readonly reach: number;
}

interface StreamAckMessage {
  readonly type: "streamEcho";
  readonly id: number;
}

/** What tells a subscriber about a stream. */
export type SubscriberMessage = RunMessage | HaveMessage | GoneMessage | StreamMulticastMessage;

export type PubSubMessage = SubscriberMessage | GraftMessage | PruneMessage | StreamAckMessage;

const CHANNEL = registeredChannel("plumtree");
/** `MAX_TOPIC_BYTES` of broadcast. */
const TOPIC_BYTES = 128;

const count = int(0, WHOLE_RING);
const edge = { isTree: bool(), reach: count };
const stream = record<StreamName>({
  id: count,
  topic: text(TOPIC_BYTES),
  origin: text(MAX_NAME_BYTES),
  epoch: uint32(),
});

export const RUN_MESSAGE: MessageType<RunMessage> = channelMessage<RunMessage>(
  CHANNEL,
  64,
  "run",
  {
    stream,
    position: count,
    count: int(0, MAX_RUN_MESSAGES),
    number: count,
    ageMs: count,
    hops: uint16(),
    askAfterMs: uint32(),
    ...edge,
    payloads: bytes(LONGEST_RUN_BYTES, /* @__PURE__ */ new Slab(BURST_SLAB_BYTES)),
    trace: traceField(),
  },
  undefined,
  1,
);

export const PUB_SUB_MESSAGES: readonly MessageType<PubSubMessage>[] = [
  RUN_MESSAGE,
  channelMessage<HaveMessage>(CHANNEL, 65, "have", {
    stream,
    head: count,
    waitMs: uint32(),
    ...edge,
    number: count,
    ageMs: count,
  }),
  channelMessage<GraftMessage>(CHANNEL, 66, "graftStream", { id: count, position: count }),
  channelMessage<GoneMessage>(CHANNEL, 67, "gone", {
    stream,
    position: count,
    number: count,
    ageMs: count,
  }),
  channelMessage<PruneMessage>(CHANNEL, 68, "pruneStream", { id: count }),
  channelMessage<StreamMulticastMessage>(CHANNEL, 69, "streamWave", {
    stream,
    head: count,
    number: count,
    ageMs: count,
    id: count,
    reach: count,
  }),
  channelMessage<StreamAckMessage>(CHANNEL, 70, "streamEcho", { id: count }),
];

/** What the parts of `PubSub` get with each input. */
export interface PubSubContext {
  readonly now: Instant;
  readonly effects: DirectoryEffects<PubSubMessage> & RouteEffects;
}

/**
 * Messages of topics in sessions, each `08 62 kind [fields]`. They share the channel id of Plumtree
 * on the overlay.
 *
 *     run ──▶       messages of a stream, in its order
 *     have ──▶      the stream has reached this position             Plumtree's IHAVE
 *     ◀── graft     send it from this position on, and go on
 *     gone ──▶      the log has nothing up to this position
 *     ◀── prune     stop: the tree brings it again
 *
 * @module
 */
import { bool, bytes, channelMessage, int, record, text, uint16, uint32 } from "../codec/index.ts";
import { BURST_SLAB_BYTES, MAX_NAME_BYTES, registeredChannel, Slab } from "../kernel/index.ts";
import type { MessageType } from "../kernel/index.ts";
import { WHOLE_RING } from "../multicast/index.ts";
import type { TopicOrigin } from "./events.ts";
import { MAX_RUN_MESSAGES } from "./payloads.ts";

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

export interface RunMessage extends Edge {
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

export interface HaveMessage extends Edge {
  readonly type: "have";
  readonly stream: StreamName;
  readonly head: number;
  /** How long the receiver waits for the tree before it grafts. */
  readonly waitMs: number;
}

export interface GraftMessage {
  readonly type: "graftStream";
  readonly id: number;
  readonly position: number;
}

/** With the position 0, the sender does not have the stream at all. Number and age are those of the last message that is gone. */
export interface GoneMessage {
  readonly type: "gone";
  readonly stream: StreamName;
  readonly position: number;
  readonly number: number;
  readonly ageMs: number;
}

interface PruneMessage {
  readonly type: "pruneStream";
  readonly id: number;
}

export type PubSubMessage = RunMessage | HaveMessage | GraftMessage | GoneMessage | PruneMessage;

const CHANNEL = registeredChannel("plumtree");
/** `MAX_TOPIC_BYTES` of broadcast, and its `MAX_PAYLOAD_BYTES` with three bytes for the length. */
const TOPIC_BYTES = 128;
const RUN_BYTES = (1 << 20) + 3;

const count = int(0, WHOLE_RING);
const edge = { isTree: bool(), reach: count };
const stream = record<StreamName>({
  id: count,
  topic: text(TOPIC_BYTES),
  origin: text(MAX_NAME_BYTES),
  epoch: uint32(),
});

export const PUB_SUB_MESSAGES: readonly MessageType<PubSubMessage>[] = [
  channelMessage<RunMessage>(CHANNEL, 64, "run", {
    stream,
    position: count,
    count: int(0, MAX_RUN_MESSAGES),
    number: count,
    ageMs: count,
    hops: uint16(),
    askAfterMs: uint32(),
    ...edge,
    payloads: bytes(RUN_BYTES, /* @__PURE__ */ new Slab(BURST_SLAB_BYTES)),
  }),
  channelMessage<HaveMessage>(CHANNEL, 65, "have", {
    stream,
    head: count,
    waitMs: uint32(),
    ...edge,
  }),
  channelMessage<GraftMessage>(CHANNEL, 66, "graftStream", { id: count, position: count }),
  channelMessage<GoneMessage>(CHANNEL, 67, "gone", {
    stream,
    position: count,
    number: count,
    ageMs: count,
  }),
  channelMessage<PruneMessage>(CHANNEL, 68, "pruneStream", { id: count }),
];

/**
 * Commands and events of `PubSub`.
 * @module
 */
import type { Traced } from "../../../core/codec/index.ts";

/** Messages of one publisher on one topic, with numbers that follow each other. */
export interface TopicMessages {
  readonly topic: string;
  /** Of the first one, among all that its publisher has sent this way. */
  readonly number: number;
  readonly count: number;
}

/** A process that publishes. */
export interface TopicOrigin {
  readonly origin: string;
  /** Seconds since 1970 at its boot. */
  readonly epoch: number;
}

export type PubSubCommand =
  | { readonly type: "subscribe"; readonly topic: string; readonly isSubscribed: boolean }
  /** Asks the directory for the subscribers, ahead of a first publication. */
  | { readonly type: "wake" }
  | PublishRun
  /** A message has come another way: by flood, rumor or mail. */
  | ({ readonly type: "arrived"; readonly topic: string; readonly number: number } & TopicOrigin)
  /** Posts all own messages that wait for room, of one topic or of all: the node or the topic is about to end. */
  | { readonly type: "drain"; readonly topic: string | undefined }
  /** Asks the subscribers whether they have taken these messages. `streamsHandedOver` answers. */
  | { readonly type: "handOver"; readonly topic: string | undefined; readonly ticket: number };

export interface PublishRun extends TopicMessages, Traced {
  readonly type: "publish";
  readonly epoch: number;
  /** Packed by `packPayload`. `undefined` for messages that travel another way: subscribers only learn that they are due. */
  readonly payloads: Uint8Array | undefined;
  readonly askAfterMs: number | undefined;
}

/** Messages have come, each for the first time and in the order of their publisher. */
export interface RunReceived extends TopicMessages, TopicOrigin, Traced {
  readonly type: "runReceived";
  /** For `unpackPayloads`. */
  readonly payloads: Uint8Array;
  readonly hops: number;
  /** How long ago they were published, at least. */
  readonly ageMs: number;
}

/** `count` messages with numbers from `from` to `to` will not come. */
export interface MessagesLost extends TopicOrigin {
  readonly type: "messagesLost";
  readonly topic: string;
  readonly count: number;
  readonly from: number;
  readonly to: number;
}

/** `isReady` or `isComplete` may have become true; `mustWait` may have become false. */
export interface PubSubProgress {
  readonly type: "subscriptionsSettled" | "subscribersFree";
}

export interface StreamsHandedOver {
  readonly type: "streamsHandedOver";
  readonly ticket: number;
}

export type PubSubEvent = RunReceived | MessagesLost | PubSubProgress | StreamsHandedOver;

/**
 * Commands and events of `PubSub`.
 * @module
 */
import type { Traced } from "../../../core/codec/index.ts";
import type { Pace, ReadersBehind } from "../../../gossip/topic/protocol/pace.ts";

/** Consecutively numbered messages of one publisher on one topic. */
export interface TopicMessages {
  readonly topic: string;
  /**
   * The sequence number of the first message. A publisher counts across all of its topics that use
   * the same delivery.
   */
  readonly number: number;
  readonly count: number;
}

/** A process that publishes. */
export interface TopicOrigin {
  readonly origin: string;
  /** The boot time of the process, in seconds since 1970. */
  readonly epoch: number;
}

export type PubSubCommand =
  | {
      readonly type: "subscribe";
      readonly topic: string;
      readonly isSubscribed: boolean;
      /** The start of a subscription that wants no history. */
      readonly since?: number | undefined;
    }
  /** Says that a further subscription without history has begun after a pause, which ended `at`. */
  | { readonly type: "resumed"; readonly topic: string; readonly at: number }
  /** Says that subscribers on this node have received all of its own messages so far. */
  | { readonly type: "ownRead"; readonly topic: string }
  /** Asks the directory for the subscribers, before the first publication. */
  | { readonly type: "wake" }
  /** Starts the guarantee of delivery on a node without members, whose `ready()` has resolved. */
  | { readonly type: "readyAlone"; readonly topic: string }
  | PublishBatch
  | ReadersCommand
  /** Reports that a message has arrived outside its stream: by flood, rumor or mail. */
  | ({ readonly type: "arrived"; readonly topic: string; readonly number: number } & TopicOrigin)
  /**
   * Sends all of this node's messages that wait for capacity, on one topic or on all topics,
   * because the topic or the node is about to close.
   */
  | { readonly type: "drain"; readonly topic: string | undefined }
  /**
   * Asks the subscribers to confirm that they have this node's messages. The event
   * `streamsHandedOver` reports completion.
   */
  | { readonly type: "handOver"; readonly topic: string | undefined; readonly ticket: number };

/** Asks the publishers to wait for this node's readers, or to continue. Repeat it every second. */
export interface ReadersCommand {
  readonly type: "readers";
  readonly topic: string;
  readonly behind: ReadersBehind;
  /** Whether a reader has no room for the messages that are in flight. @default false */
  readonly isFull?: boolean;
}

export interface PublishBatch extends TopicMessages, Traced {
  readonly type: "publish";
  readonly epoch: number;
  /**
   * The payloads, packed by `packPayload`. They are `undefined` for messages that are sent by
   * flood, rumor or mail: the batch only tells subscribers to expect those messages.
   */
  readonly payloads: Uint8Array | undefined;
  readonly askAfterMs: number | undefined;
  /** @default "slowest" */
  readonly pace?: Pace;
}

/**
 * Reports a received batch. Each message is reported once, in the order in which it was published.
 */
export interface BatchReceived extends TopicMessages, TopicOrigin, Traced {
  readonly type: "runReceived";
  /** The packed payloads, which `unpackPayloads` reads. */
  readonly payloads: Uint8Array;
  readonly hops: number;
  /** A lower bound on the time since the messages were published. */
  readonly ageMs: number;
  /** Whether the publisher waits for the slowest reader. */
  readonly isPaced: boolean;
}

/** Reports that `count` messages with numbers between `from` and `to` will never arrive. */
export interface MessagesLost extends TopicOrigin {
  readonly type: "messagesLost";
  readonly topic: string;
  readonly count: number;
  readonly from: number;
  readonly to: number;
}

/**
 * Reports that `isReady` or `isComplete` may have become true (`subscriptionsSettled`), or that
 * `mustWait` may have become false (`subscribersFree`).
 */
export interface PubSubProgress {
  readonly type: "subscriptionsSettled" | "subscribersFree";
}

export interface StreamsHandedOver {
  readonly type: "streamsHandedOver";
  readonly ticket: number;
}

export type PubSubEvent = BatchReceived | MessagesLost | PubSubProgress | StreamsHandedOver;

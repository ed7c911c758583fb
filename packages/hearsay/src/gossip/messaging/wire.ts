/**
 * The wire format of user messages. A reliable message uses memberlist's user stream.
 *
 *     datagram   08 6d 01 [from, payload]                    direct
 *     datagram   08 6d 02 [origin, epoch, number, payload]   broadcast
 *     stream     08 {UserMsgLen} 6d 01 [from, payload]       direct, reliable
 *
 * @module
 */
import { bytes, channelMessage, int, named, struct, text, uint32 } from "../../core/codec/index.ts";
import type { Field, WireMessage } from "../../core/codec/index.ts";
import { MAX_NAME_BYTES, registeredChannel } from "../../core/kernel/index.ts";
import type { Channel, MessageType } from "../../core/kernel/index.ts";

export const MESSAGING_CHANNEL: Channel = registeredChannel("messaging");

/**
 * The maximum size, in bytes, of a user message on a stream. The value is memberlist's
 * `maxUserMsgBytes`.
 */
export const MAX_USER_MESSAGE_BYTES: number = 20 * 1024 * 1024;

/** A message from one member to another. */
export interface Direct {
  readonly type: "direct";
  /** The name of the sender, which is not verified. */
  readonly from: string;
  readonly payload: Uint8Array | undefined;
}

/** A message to all members. Each receiver forwards it once. */
export interface Broadcast {
  readonly type: "broadcast";
  readonly origin: string;
  /**
   * The origin's boot time in seconds. It is needed because a restarted origin numbers its
   * broadcasts from 1 again.
   */
  readonly epoch: number;
  /** The sequence number among the origin's broadcasts, starting at 1. */
  readonly number: number;
  readonly payload: Uint8Array | undefined;
}

/** A message of `Messaging`. */
export type MessagingMessage = Direct | Broadcast;

/** The codec of a message to one member. */
export const DIRECT: WireMessage<Direct> = channelMessage<Direct>(MESSAGING_CHANNEL, 1, "direct", {
  from: text(MAX_NAME_BYTES),
  payload: bytes(MAX_USER_MESSAGE_BYTES),
});

/** The codec of a message to all members. */
export const BROADCAST: WireMessage<Broadcast> = channelMessage<Broadcast>(
  MESSAGING_CHANNEL,
  2,
  "broadcast",
  {
    origin: text(MAX_NAME_BYTES),
    epoch: uint32(),
    number: uint32(),
    payload: bytes(MAX_USER_MESSAGE_BYTES),
  },
);

/** The messages of `Messaging`. */
export const MESSAGING_MESSAGES: readonly MessageType<MessagingMessage>[] = [DIRECT, BROADCAST];

/** The header of a user message on a stream, between the type byte and the message. */
export interface UserMessageHeader {
  readonly bytes: number;
}

export const USER_MESSAGE_HEADER: Field<UserMessageHeader> = struct<UserMessageHeader>({
  bytes: named("UserMsgLen", int(0, MAX_USER_MESSAGE_BYTES, "tooLarge")),
});

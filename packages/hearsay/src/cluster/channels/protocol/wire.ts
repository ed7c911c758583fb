/**
 * The messages of application channels. They travel in sessions, each as `08 6d kind [fields]`, and
 * share their channel id with direct messages to members.
 *
 *     open (name, number) ──▶   the receiver opens its own direction, or answers `decline`
 *                   ◀─ decline  the receiver does not have the channel open
 *     value, value, … ──────▶
 *     ask ──────────────────▶   requests `taken` as soon as `count` values are handled
 *                   ◀─ taken    the numbers of values and bytes that are handled
 *     end ──────────────────▶   closes both directions
 *
 * `number` identifies one direction of one conversation. The sender of that direction chooses it.
 * @module
 */
import { bool, bytes, channelMessage, int, optional, text } from "../../../core/codec/index.ts";
import { registeredChannel, Slab } from "../../../core/kernel/index.ts";
import type { Channel, MessageType } from "../../../core/kernel/index.ts";

export const CHANNELS_ID: Channel = registeredChannel("messaging");

/**
 * The maximum size, in bytes, of a channel's name. Longer ones are refused with `ERR_OPTION`. The
 * limit is the same as for topics.
 */
export const MAX_CHANNEL_NAME_BYTES = 128;
/**
 * The maximum size, in bytes, of one value on a channel. Larger ones are refused with
 * `ERR_MESSAGE_TOO_LARGE`. The receiver holds a whole value in memory.
 */
export const MAX_CHANNEL_VALUE_BYTES: number = 64 << 20;

export interface ChannelValue {
  readonly payload: Uint8Array | undefined;
  /** Whether the payload is encoded JSON. Otherwise, the payload itself is the value. */
  readonly isJson: boolean;
}

interface Numbered<Type extends string> {
  readonly type: Type;
  readonly number: number;
}

type Open = Numbered<"open"> & { readonly name: string };
type Value = Numbered<"value"> & ChannelValue;
type Ask = Numbered<"ask"> & { readonly count: number };
type Taken = Numbered<"taken"> & { readonly count: number; readonly bytes: number };
/**
 * `isDropped` means that the channel stays open, but that the receiver is dropped because it is too
 * far behind.
 */
type End = Numbered<"end"> & { readonly isDropped?: boolean | undefined };

export type ChannelsMessage = Open | Numbered<"decline"> | Value | Ask | Taken | End;

const number = int(0);

export const CHANNELS_MESSAGES: readonly MessageType<ChannelsMessage>[] = [
  channelMessage<Open>(CHANNELS_ID, 16, "open", { number, name: text(MAX_CHANNEL_NAME_BYTES) }),
  channelMessage<Numbered<"decline">>(CHANNELS_ID, 17, "decline", { number }),
  channelMessage<Value>(CHANNELS_ID, 18, "value", {
    number,
    payload: bytes(MAX_CHANNEL_VALUE_BYTES, /* @__PURE__ */ new Slab()),
    isJson: bool(),
  }),
  channelMessage<Ask>(CHANNELS_ID, 19, "ask", { number, count: int(0) }),
  channelMessage<Taken>(CHANNELS_ID, 20, "taken", { number, count: int(0), bytes: int(0) }),
  channelMessage<End>(
    CHANNELS_ID,
    21,
    "end",
    { number, isDropped: optional(bool()) },
    undefined,
    1,
  ),
];

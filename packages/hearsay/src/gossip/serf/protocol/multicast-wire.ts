/**
 * How hearsay nodes spread Serf's events and queries. Serf agents get neither of these messages.
 *
 *     08 6f 01 [to, until, packet]          multicast    read the packet, and pass it on to the members before `until`
 *     08 6f 02 [since, marks, is answer]    digest       checksums of the known events in a range of Lamport times
 *
 * The packet is a memberlist compound message that contains complete Serf messages. Members without
 * the `SERF_MULTICAST` capability can therefore receive it unchanged:
 *
 *     07 [count] [length, …] [message, …]
 * @see docs/wire/serf.md
 * @module
 */
import {
  bool,
  bytes,
  channelMessage,
  compoundHeaderSize,
  DEFAULT_LAYER_LIMITS,
  NO_BYTES,
  optional,
  readLayers,
  text,
  TYPE_BYTE,
  writeCompoundHeader,
} from "../../../core/codec/index.ts";
import type { Field, WireMessage } from "../../../core/codec/index.ts";
import {
  DecodeError,
  encode,
  MAX_NAME_BYTES,
  registeredChannel,
} from "../../../core/kernel/index.ts";
import type { Channel, Message, MessageType } from "../../../core/kernel/index.ts";
import { lamportTime, QUERY, SERF_TYPE, USER_EVENT } from "./wire.ts";
import type { Query, SerfMessage, UserEvent } from "./wire.ts";

/** The capability of nodes that read these messages and forward multicasts. */
export const SERF_MULTICAST: Channel = registeredChannel("serfMulticast");

/** Bytes of the packet in a multicast: the largest UDP payload. */
const MAX_MULTICAST_BYTES = 65_507;

/** Lamport times of one digest. At one byte each, they fit into one datagram. */
export const MAX_DIGEST_TIMES = 1024;

/** Events and queries on their way to all members. */
export interface Multicast extends Message {
  readonly type: "multicast";
  /** The receiver. Another node may have its address by now. */
  readonly to: string;
  /**
   * The receiver forwards the packet to the members between its own name and this one; to none if
   * `undefined`.
   */
  readonly until: string | undefined;
  readonly packet: Uint8Array;
}

/** The packet alone, for a member that does not read multicasts. */
export interface Bundle extends Message {
  readonly type: "bundle";
  readonly packet: Uint8Array;
}

/** Which events a node knows. */
export interface Digest extends Message {
  readonly type: "digest";
  readonly since: number;
  /** One byte for each Lamport time from `since` on: a sum over its events, 0 if there is none. */
  readonly marks: Uint8Array;
  /** Whether it answers a digest. The receiver then sends only events. */
  readonly isAnswer: boolean;
}

export const MULTICAST: WireMessage<Multicast> = channelMessage<Multicast>(
  SERF_MULTICAST,
  1,
  "multicast",
  {
    to: text(MAX_NAME_BYTES),
    until: optional(text(MAX_NAME_BYTES)),
    packet: someBytes(MAX_MULTICAST_BYTES),
  },
);

export const DIGEST: WireMessage<Digest> = channelMessage<Digest>(SERF_MULTICAST, 2, "digest", {
  since: lamportTime(),
  marks: someBytes(MAX_DIGEST_TIMES),
  isAnswer: bool(),
});

/** Nodes unpack compounds before any protocol sees them, so nothing reads it as a message. */
export const BUNDLE: MessageType<Bundle> = {
  type: "bundle",
  prefix: [TYPE_BYTE.compound],
  sizeOf: ({ packet }) => packet.length,
  encodeInto: ({ packet }, target, offset) => {
    target.set(packet, offset);
    return offset + packet.length;
  },
  decode: (source, start, end) => ({ type: "bundle", packet: source.slice(start - 1, end) }),
};

export const MULTICAST_MESSAGES: readonly MessageType<Multicast | Digest | Bundle>[] = [
  MULTICAST,
  DIGEST,
  BUNDLE,
];

/** All messages of the layer. */
export type LayerMessage = SerfMessage | Multicast | Bundle | Digest;

/** The messages that are spread by multicast. */
export type SpreadMessage = UserEvent | Query;

/** Encodes a complete Serf message as it appears in a packet. */
export function encodeSpreadMessage(message: SpreadMessage): Uint8Array {
  return message.type === "query" ? encode(QUERY, message) : encode(USER_EVENT, message);
}

/** Puts whole messages into a packet. */
export function pack(messages: readonly Uint8Array[]): Uint8Array {
  const sizes = messages.map(({ length }) => length);
  const size = sizes.reduce((sum, one) => sum + one, compoundHeaderSize(sizes.length));
  const packet = new Uint8Array(size);
  let at = writeCompoundHeader(sizes, packet, 0);
  for (const message of messages) {
    packet.set(message, at);
    at += message.length;
  }
  return packet;
}

/** Decodes the messages of a packet. A malformed message is dropped, with a reason. */
export function unpack(
  packet: Uint8Array,
  take: (message: SpreadMessage) => void,
  drop: (reason: string) => void,
): void {
  readLayers(packet, DEFAULT_LAYER_LIMITS, {
    message: (source, start, end) => {
      try {
        take(decodeSpreadMessage(source, start, end));
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error;
        drop(error.reason);
      }
    },
    drop,
  });
}

function decodeSpreadMessage(source: Uint8Array, start: number, end: number): SpreadMessage {
  const type = source[start] === TYPE_BYTE.user ? source[start + 1] : undefined;
  if (type === SERF_TYPE.userEvent) return USER_EVENT.decode(source, start + 2, end);
  if (type === SERF_TYPE.query) return QUERY.decode(source, start + 2, end);
  throw new DecodeError("misplacedType", "the multicast contains neither an event nor a query");
}

/** Bytes; nil is none. */
function someBytes(maxBytes: number): Field<Uint8Array> {
  const field = bytes(maxBytes);
  return { ...field, zero: NO_BYTES, read: (reader) => field.read(reader) ?? NO_BYTES };
}

/**
 * The messages with which hearsay nodes spread Serf's events and queries. Serf agents receive
 * neither of these messages.
 *
 *     08 6f 01 [to, until, packet]         multicast   a packet to read and forward up to `until`
 *     08 6f 02 [since, marks, is answer]   digest      checksums of known events, by Lamport time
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

/** The size of the packet in a multicast. The limit is the largest UDP payload. */
const MAX_MULTICAST_BYTES = 65_507;

/**
 * The number of Lamport times that one digest covers. At one byte each, they fit into one datagram.
 */
export const MAX_DIGEST_TIMES = 1024;

/** A packet of events and queries that is being forwarded to all members. */
export interface Multicast extends Message {
  readonly type: "multicast";
  /** The name of the intended receiver, because another node may have taken over its address. */
  readonly to: string;
  /**
   * The receiver forwards the packet to the members between its own name and this name. If the
   * field is `undefined`, the receiver does not forward the packet.
   */
  readonly until: string | undefined;
  readonly packet: Uint8Array;
}

/** The packet without the multicast header, for a member that does not support multicasts. */
export interface Bundle extends Message {
  readonly type: "bundle";
  readonly packet: Uint8Array;
}

/** A summary of the events that a node knows. */
export interface Digest extends Message {
  readonly type: "digest";
  readonly since: number;
  /**
   * One checksum byte over the events of each Lamport time, starting at `since`. The byte is 0 if
   * there are no events.
   */
  readonly marks: Uint8Array;
  /**
   * Whether this digest responds to another digest. If so, the receiver replies only with events.
   */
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

/**
 * Bundles are only sent. Nodes unpack compound messages before any protocol sees them, so a bundle
 * is never received as one message.
 */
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

/** Any message of the Serf layer. */
export type LayerMessage = SerfMessage | Multicast | Bundle | Digest;

/** The messages that are spread by multicast. */
export type SpreadMessage = UserEvent | Query;

/** Encodes a complete Serf message as it appears in a packet. */
export function encodeSpreadMessage(message: SpreadMessage): Uint8Array {
  return message.type === "query" ? encode(QUERY, message) : encode(USER_EVENT, message);
}

/** Combines encoded messages into one compound packet. */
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

/** Decodes the messages of a packet. For a malformed message, it calls `drop` with the reason. */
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

/** A field of bytes that decodes nil as an empty array. */
function someBytes(maxBytes: number): Field<Uint8Array> {
  const field = bytes(maxBytes);
  return { ...field, zero: NO_BYTES, read: (reader) => field.read(reader) ?? NO_BYTES };
}

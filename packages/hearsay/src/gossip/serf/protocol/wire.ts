/**
 * The wire format of Serf's messages.
 *
 *     08 00 · leave intent       08 03 · user event       08 05 · response to a query
 *     08 01 · join intent        08 04 · query            08 09 · response relayed by a member
 *
 * The tables list the fields in the order of their declarations in Go. Lamport times above 2^50 are
 * rejected, because one such message could exhaust the clocks of the whole cluster.
 * @see docs/wire/serf.md
 * @module
 */
import {
  applicationMessage,
  bool,
  bytes,
  fixedBytes,
  int,
  list,
  named,
  NO_BYTES,
  optional,
  Reader,
  struct,
  text,
  TYPE_BYTE,
  uint16,
  uint32,
  uint8,
  Writer,
} from "../../../core/codec/index.ts";
import type { Field, WireMessage } from "../../../core/codec/index.ts";
import { DecodeError, encode, MAX_NAME_BYTES } from "../../../core/kernel/index.ts";
import type { Message, MessageType } from "../../../core/kernel/index.ts";

// The value 2^50 lets a clock keep counting without leaving the range of safe integers.
/** The greatest Lamport time that is accepted. */
export const MAX_LAMPORT_TIME: number = 0x4_0000_0000_0000;

/**
 * The size of a received name or payload. The limit is the largest UDP payload. Serf itself sends
 * at most 9216 bytes for events and 1024 bytes for queries.
 */
export const MAX_SERF_PAYLOAD_BYTES = 65_507;

/** The number of filters in one query. More filters would not fit into Serf's `QuerySizeLimit`. */
export const MAX_FILTERS = 1024;

/** Serf's `messageType`. */
export const SERF_TYPE = {
  leave: 0,
  join: 1,
  pushPull: 2,
  userEvent: 3,
  query: 4,
  answer: 5,
  conflictAnswer: 6,
  keyRequest: 7,
  keyAnswer: 8,
  relay: 9,
} as const;

/** Announces that the member `node` is about to leave, or must be considered to have left. */
export interface LeaveIntent extends Message {
  readonly type: "leaveIntent";
  readonly ltime: number;
  readonly node: string;
  /** Whether receivers remove the member from their lists immediately. */
  readonly prune: boolean;
}

/** Announces that the member `node` is in the cluster. */
export interface JoinIntent extends Message {
  readonly type: "joinIntent";
  readonly ltime: number;
  readonly node: string;
}

/** An event for all members. */
export interface UserEvent extends Message {
  readonly type: "userEvent";
  readonly ltime: number;
  readonly name: string;
  readonly payload: Uint8Array | undefined;
  /**
   * Whether receivers may delay the event briefly, and keep only the latest event with this name.
   */
  readonly coalesce: boolean;
}

/** A query to all members, or to the members that match its filters. */
export interface Query extends Message {
  readonly type: "query";
  readonly ltime: number;
  readonly id: number;
  /** The IP address to which responses are sent, which has 4 or 16 bytes. */
  readonly addr: Uint8Array;
  readonly port: number;
  readonly sourceNode: string;
  /** The encoded filters. `undefined` stands for Go's nil, and means that there are no filters. */
  readonly filters: readonly (Uint8Array | undefined)[] | undefined;
  readonly flags: number;
  readonly relayFactor: number;
  readonly timeoutNs: number;
  readonly name: string;
  readonly payload: Uint8Array | undefined;
}

/** The bits of `Query.flags`. */
export const QUERY_FLAG = { ack: 1, noBroadcast: 2 } as const;

/** A response to a query, or the acknowledgement that a query has arrived. */
export interface QueryAnswer extends Message {
  readonly type: "answer";
  readonly ltime: number;
  readonly id: number;
  readonly from: string;
  readonly flags: number;
  readonly payload: Uint8Array | undefined;
}

/** The bit in `QueryAnswer.flags` that marks an acknowledgement, whose payload is nil. */
export const ANSWER_IS_ACK = 1;

/** A response that another member relays, in case the direct path loses packets. */
export interface Relayed extends Message {
  readonly type: "relay";
  readonly to: RelayTarget;
  readonly answer: QueryAnswer;
}

/** The final receiver of a relayed response. */
export interface RelayTarget {
  readonly address: RelayAddress;
  readonly name: string;
}

/** Go's `net.UDPAddr`. */
export interface RelayAddress {
  /** The IP address, which has 4 or 16 bytes. */
  readonly ip: Uint8Array;
  readonly port: number;
  readonly zone: string;
}

/** Any message of the Serf protocol. */
export type SerfMessage = LeaveIntent | JoinIntent | UserEvent | Query | QueryAnswer | Relayed;

/** The wire field for a Lamport time. */
export function lamportTime(): Field<number> {
  return int(0, MAX_LAMPORT_TIME);
}

export const LEAVE_INTENT: WireMessage<LeaveIntent> = applicationMessage<LeaveIntent>(
  SERF_TYPE.leave,
  "leaveIntent",
  {
    ltime: named("LTime", lamportTime()),
    node: named("Node", text(MAX_NAME_BYTES)),
    prune: named("Prune", bool()),
  },
);

export const JOIN_INTENT: WireMessage<JoinIntent> = applicationMessage<JoinIntent>(
  SERF_TYPE.join,
  "joinIntent",
  { ltime: named("LTime", lamportTime()), node: named("Node", text(MAX_NAME_BYTES)) },
);

export const USER_EVENT: WireMessage<UserEvent> = applicationMessage<UserEvent>(
  SERF_TYPE.userEvent,
  "userEvent",
  {
    ltime: named("LTime", lamportTime()),
    name: named("Name", text(MAX_SERF_PAYLOAD_BYTES)),
    payload: named("Payload", bytes(MAX_SERF_PAYLOAD_BYTES)),
    coalesce: named("CC", bool()),
  },
);

export const QUERY: WireMessage<Query> = applicationMessage<Query>(SERF_TYPE.query, "query", {
  ltime: named("LTime", lamportTime()),
  id: named("ID", uint32()),
  addr: named("Addr", fixedBytes(4, 16)),
  port: named("Port", uint16()),
  sourceNode: named("SourceNode", text(MAX_NAME_BYTES)),
  filters: named("Filters", optional(list(bytes(MAX_SERF_PAYLOAD_BYTES), MAX_FILTERS))),
  flags: named("Flags", uint32()),
  relayFactor: named("RelayFactor", uint8()),
  timeoutNs: named("Timeout", int()),
  name: named("Name", text(MAX_SERF_PAYLOAD_BYTES)),
  payload: named("Payload", bytes(MAX_SERF_PAYLOAD_BYTES)),
});

export const ANSWER: WireMessage<QueryAnswer> = applicationMessage<QueryAnswer>(
  SERF_TYPE.answer,
  "answer",
  {
    ltime: named("LTime", lamportTime()),
    id: named("ID", uint32()),
    from: named("From", text(MAX_NAME_BYTES)),
    flags: named("Flags", uint32()),
    payload: named("Payload", bytes(MAX_SERF_PAYLOAD_BYTES)),
  },
);

const RELAY_TARGET: Field<RelayTarget> = struct<RelayTarget>({
  address: named(
    "DestAddr",
    struct<RelayAddress>({
      ip: named("IP", fixedBytes(4, 16)),
      port: named("Port", int(1, 0xffff)),
      zone: named("Zone", text(MAX_NAME_BYTES)),
    }),
  ),
  name: named("DestName", text(MAX_NAME_BYTES)),
});

const RELAY_PREFIX = [TYPE_BYTE.user, SERF_TYPE.relay] as const;

/** A relay message is a header followed by a complete Serf message. Only responses are relayed. */
export const RELAY: MessageType<Relayed> = {
  type: "relay",
  prefix: RELAY_PREFIX,
  // The inner message lacks memberlist's type byte.
  sizeOf: ({ to, answer }) => {
    return RELAY_PREFIX.length + RELAY_TARGET.sizeOf(to) + ANSWER.sizeOf(answer) - 1;
  },
  encodeInto: ({ to, answer }, target, offset) => {
    const writer = new Writer(target, offset);
    for (const byte of RELAY_PREFIX) writer.uint8(byte);
    RELAY_TARGET.write(writer, to);
    writer.raw(encode(ANSWER, answer).subarray(1));
    return writer.at;
  },
  decode: (source, start, end) => {
    const reader = new Reader(source, start, end);
    const to = RELAY_TARGET.read(reader);
    if (reader.uint8() !== SERF_TYPE.answer) {
      throw new DecodeError("misplacedType", "the relayed message is not a query response");
    }
    return { type: "relay", to, answer: ANSWER.read(reader) };
  },
};

/** The Serf message types that are sent in packets. */
export const SERF_MESSAGES: readonly MessageType<SerfMessage>[] = [
  LEAVE_INTENT,
  JOIN_INTENT,
  USER_EVENT,
  QUERY,
  ANSWER,
  RELAY,
];

/** Encodes a value with a leading type byte, which is the format that Serf uses inside payloads. */
export function encodeTyped<T>(type: number, field: Field<T>, value: T): Uint8Array {
  const writer = new Writer(new Uint8Array(1 + field.sizeOf(value)));
  writer.uint8(type);
  field.write(writer, value);
  return writer.bytes;
}

/** @returns `undefined` if the type byte differs or the payload is malformed */
export function decodeTyped<T>(type: number, field: Field<T>, payload: Uint8Array): T | undefined {
  if (payload[0] !== type) return undefined;
  try {
    return field.read(new Reader(payload, 1));
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

/** Returns the payload of a message, or an empty array for Go's nil. */
export function payloadOf({ payload }: { readonly payload: Uint8Array | undefined }): Uint8Array {
  return payload ?? NO_BYTES;
}

/** The prefix of the names of Serf's internal queries. */
export const INTERNAL_PREFIX = "_serf_";

/** The name of the query that asks for the address of a member. */
export const CONFLICT_QUERY: string = `${INTERNAL_PREFIX}conflict`;

/** The name of Serf's reachability query. Members answer this query with acknowledgements. */
export const PING_QUERY = "_serf_ping";

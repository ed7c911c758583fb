/**
 * Defines memberlist's wire messages, field by field.
 *
 *     packets   ping · indirect ping · ack · nack · suspect · alive · dead
 *     streams   ping · ack · err · push/pull (header, node rows, user state)
 *
 * The field tables follow the order of the Go declarations, which matters for peers that encode
 * structs as arrays. Addresses are kept as raw bytes, because memberlist treats the 4-byte and the
 * 16-byte form of one IPv4 address as different addresses.
 * @see docs/wire/memberlist.md
 * @module
 */
import {
  bool,
  bytes,
  fixedBytes,
  int,
  memberlistMessage,
  named,
  omittable,
  optionalFixedBytes,
  passKey,
  struct,
  structKey,
  text,
  TYPE_BYTE,
  uint16,
  uint32,
} from "../../core/codec/index.ts";
import type { FastBody, Field, Reader, WireMessage } from "../../core/codec/index.ts";
import { MAX_NAME_BYTES } from "../../core/kernel/index.ts";
import type { Incarnation, Message, MessageType, ProbeSeq } from "../../core/kernel/index.ts";

// The limits on received data are a few times larger than what peers send. They bound the memory
// that bad input can consume.
/**
 * The size in bytes of received metadata. Senders are limited to 512 bytes, but memberlist's
 * receivers accept any length.
 */
export const MAX_META_RECEIVED_BYTES = 2048;

/** The size in bytes of the payload of a received ack. Serf's coordinates need about 130 bytes. */
export const MAX_ACK_PAYLOAD_BYTES = 2048;

/**
 * The size in bytes of the payload that a program can attach to acks, which must fit into a packet.
 * A larger payload is refused with `ERR_MESSAGE_TOO_LARGE`, or counted as `ackPayloadTooLarge`, and
 * the previous payload stays in use.
 */
export const MAX_OWN_ACK_PAYLOAD_BYTES = 512;

/** The size in bytes of the text of a received error reply. */
export const MAX_ERROR_BYTES = 1024;

/** The number of members in one push/pull exchange (memberlist's `maxPushStateNodes`). */
export const MAX_PUSH_PULL_NODES = 1_048_576;

/**
 * The size in bytes of the user state in one push/pull exchange (memberlist's `maxPushStateBytes`).
 */
export const MAX_USER_STATE_BYTES: number = 20 * 1024 * 1024;

/**
 * The length of the version vector: PMin, PMax, PCur, DMin, DMax, DCur. A vector of one to five
 * bytes crashes memberlist 0.2.2, so it is refused. An empty vector can be decoded.
 */
export const VERSION_BYTES = 6;

/**
 * Asks whether a node is alive. The receiver answers with an ack, unless its name differs from
 * `node`.
 */
export interface Ping extends Message {
  readonly type: "ping";
  readonly seq: ProbeSeq;
  /** The name of the intended receiver, or an empty string for any node. */
  readonly node: string;
  /**
   * The IP address to send the ack to, in 4 or 16 bytes. If it is empty, the ack goes to the sender
   * of the datagram.
   */
  readonly sourceAddr: Uint8Array;
  readonly sourcePort: number;
  readonly sourceNode: string;
}

/** Asks the receiver to ping `node` for the sender. */
export interface IndirectPing extends Message {
  readonly type: "indirectPing";
  readonly seq: ProbeSeq;
  /** The IP address of the node to ping, in 4 or 16 bytes. */
  readonly target: Uint8Array;
  readonly port: number;
  readonly node: string;
  /** Whether the sender wants a nack if the target does not answer. */
  readonly nack: boolean;
  /**
   * The IP address to send the ack or nack to, in 4 or 16 bytes. If it is empty, they go to the
   * sender of the datagram.
   */
  readonly sourceAddr: Uint8Array;
  readonly sourcePort: number;
  readonly sourceNode: string;
}

/** The answer to a ping. */
export interface Ack extends Message {
  readonly type: "ack";
  readonly seq: ProbeSeq;
  /** The application's payload. `undefined` corresponds to Go's nil. */
  readonly payload: Uint8Array | undefined;
}

/**
 * A relay's report that it received no ack in time. It shows that the relay itself is reachable.
 */
export interface Nack extends Message {
  readonly type: "nack";
  readonly seq: ProbeSeq;
}

/** The claim that a member may be dead. */
export interface Suspect extends Message {
  readonly type: "suspect";
  readonly incarnation: Incarnation;
  readonly node: string;
  /** The name of the member that suspects `node`. */
  readonly from: string;
}

/** The claim that a member is dead. `node === from` means that the member has left gracefully. */
export interface Dead extends Message {
  readonly type: "dead";
  readonly incarnation: Incarnation;
  readonly node: string;
  readonly from: string;
}

/** The claim that a member is alive, with its address and tags. */
export interface Alive extends Message {
  readonly type: "alive";
  readonly incarnation: Incarnation;
  readonly node: string;
  /** The member's IP address, in 4 or 16 bytes. */
  readonly addr: Uint8Array;
  readonly port: number;
  /** The member's metadata. `undefined` corresponds to Go's nil. */
  readonly meta: Uint8Array | undefined;
  /** The version vector of six bytes. It is empty if the peer sends no versions. */
  readonly versions: Uint8Array;
}

/** The reply that explains why a stream was refused. */
export interface ErrorReply extends Message {
  readonly type: "err";
  readonly error: string;
}

/** A message of memberlist's protocol. */
export type MembershipMessage = Ping | IndirectPing | Ack | Nack | Suspect | Dead | Alive;

/**
 * The header of a push/pull, after its type byte. `nodes` rows and `userStateBytes` of user state
 * follow.
 */
export interface PushPullHeader {
  readonly nodes: number;
  readonly userStateBytes: number;
  /** Whether this is a join, and not a periodic exchange. */
  readonly join: boolean;
}

/** One node in a push/pull. */
export interface PushNodeState {
  readonly name: string;
  /** The node's IP address, in 4 or 16 bytes. */
  readonly addr: Uint8Array;
  readonly port: number;
  /** The node's metadata. `undefined` corresponds to Go's nil. */
  readonly meta: Uint8Array | undefined;
  readonly incarnation: Incarnation;
  /** A value of `NODE_STATE`, or a value that a later protocol version has added. */
  readonly state: number;
  /** The version vector of six bytes. It is empty if the peer sends no versions. */
  readonly versions: Uint8Array;
}

/** The states of a node in a push/pull. `left` was added in memberlist 0.1.6. */
export const NODE_STATE = { alive: 0, suspect: 1, dead: 2, left: 3 } as const;

const SEQ = /* @__PURE__ */ uint32<ProbeSeq>();
const NAME = /* @__PURE__ */ text(MAX_NAME_BYTES);
const SOURCE = /* @__PURE__ */ optionalFixedBytes(4, 16);
const PORT = /* @__PURE__ */ uint16();
const PAYLOAD = /* @__PURE__ */ bytes(MAX_ACK_PAYLOAD_BYTES);
const ADDR = /* @__PURE__ */ fixedBytes(4, 16);
const META = /* @__PURE__ */ bytes(MAX_META_RECEIVED_BYTES);
const INCARNATION = /* @__PURE__ */ uint32<Incarnation>();
const STATE = /* @__PURE__ */ int(0, 0xff);
const VERSIONS = /* @__PURE__ */ optionalFixedBytes(VERSION_BYTES);

/** A probe of a member. */
export const PING: WireMessage<Ping> = memberlistMessage<Ping>(
  TYPE_BYTE.ping,
  "ping",
  {
    seq: named("SeqNo", SEQ),
    node: named("Node", NAME),
    sourceAddr: omittable("SourceAddr", SOURCE),
    sourcePort: omittable("SourcePort", PORT),
    sourceNode: omittable("SourceNode", NAME),
  },
  undefined,
  fastPing,
);

/** The request to ping a member on the sender's behalf. */
export const INDIRECT_PING: WireMessage<IndirectPing> = memberlistMessage<IndirectPing>(
  TYPE_BYTE.indirectPing,
  "indirectPing",
  {
    seq: named("SeqNo", uint32()),
    target: named("Target", fixedBytes(4, 16)),
    port: named("Port", uint16()),
    node: named("Node", text(MAX_NAME_BYTES)),
    nack: named("Nack", bool()),
    sourceAddr: omittable("SourceAddr", optionalFixedBytes(4, 16)),
    sourcePort: omittable("SourcePort", uint16()),
    sourceNode: omittable("SourceNode", text(MAX_NAME_BYTES)),
  },
);

/** The answer to a ping. */
export const ACK: WireMessage<Ack> = memberlistMessage<Ack>(
  TYPE_BYTE.ack,
  "ack",
  { seq: named("SeqNo", SEQ), payload: named("Payload", PAYLOAD) },
  undefined,
  fastAck,
);

/** The answer of a relay that got no answer itself. */
export const NACK: WireMessage<Nack> = memberlistMessage<Nack>(TYPE_BYTE.nack, "nack", {
  seq: named("SeqNo", uint32()),
});

/** The claim that a member may be dead. */
export const SUSPECT: WireMessage<Suspect> = memberlistMessage<Suspect>(
  TYPE_BYTE.suspect,
  "suspect",
  {
    incarnation: named("Incarnation", uint32()),
    node: named("Node", text(MAX_NAME_BYTES)),
    from: named("From", text(MAX_NAME_BYTES)),
  },
);

/** The claim that a member is dead, or has left. */
export const DEAD: WireMessage<Dead> = memberlistMessage<Dead>(TYPE_BYTE.dead, "dead", {
  incarnation: named("Incarnation", uint32()),
  node: named("Node", text(MAX_NAME_BYTES)),
  from: named("From", text(MAX_NAME_BYTES)),
});

/** The claim that a member is alive. */
export const ALIVE: WireMessage<Alive> = memberlistMessage<Alive>(TYPE_BYTE.alive, "alive", {
  incarnation: named("Incarnation", uint32()),
  node: named("Node", text(MAX_NAME_BYTES)),
  addr: named("Addr", fixedBytes(4, 16)),
  port: named("Port", uint16()),
  meta: named("Meta", bytes(MAX_META_RECEIVED_BYTES)),
  versions: named("Vsn", optionalFixedBytes(VERSION_BYTES)),
});

/** The error reply. It is sent only on streams, so it is not in `MEMBERSHIP_MESSAGES`. */
export const ERROR_REPLY: WireMessage<ErrorReply> = memberlistMessage<ErrorReply>(
  TYPE_BYTE.err,
  "err",
  {
    error: named("Error", text(MAX_ERROR_BYTES)),
  },
);

/** The messages that membership sends and receives in packets. */
export const MEMBERSHIP_MESSAGES: readonly MessageType<MembershipMessage>[] = [
  PING,
  INDIRECT_PING,
  ACK,
  NACK,
  SUSPECT,
  DEAD,
  ALIVE,
];

/** The header of a state exchange. */
export const PUSH_PULL_HEADER: Field<PushPullHeader> = struct<PushPullHeader>({
  nodes: named("Nodes", int(0, MAX_PUSH_PULL_NODES, "tooMany")),
  userStateBytes: named("UserStateLen", int(0, MAX_USER_STATE_BYTES, "tooLarge")),
  join: named("Join", bool()),
});

/** One member in a state exchange. */
export const PUSH_NODE_STATE: Field<PushNodeState> = /* @__PURE__ */ fastRow(
  struct<PushNodeState>({
    name: named("Name", NAME),
    addr: named("Addr", ADDR),
    port: named("Port", PORT),
    meta: named("Meta", META),
    incarnation: named("Incarnation", INCARNATION),
    state: named("State", STATE),
    versions: named("Vsn", VERSIONS),
  }),
);

// The limit is twice `MAX_META_RECEIVED_BYTES`, which is the size of the largest field.
/**
 * The size in bytes of a header or row on a stream. The limit leaves space for fields that later
 * versions may add.
 */
export const MAX_STREAM_STRUCT_BYTES = 4096;

/** The type bytes of the streams that membership answers, after decompression. */
export const MEMBERSHIP_STREAMS: readonly number[] = [TYPE_BYTE.ping, TYPE_BYTE.pushPull];

// An idle node sends only pings, acks and the rows of state exchanges, so these have hand-written
// codecs. The codecs read the usual layout, with all keys in byte order, and fall back to the
// table-driven codec for any other layout.

const KEY_ADDR = /* @__PURE__ */ structKey("Addr");
const KEY_INCARNATION = /* @__PURE__ */ structKey("Incarnation");
const KEY_META = /* @__PURE__ */ structKey("Meta");
const KEY_NAME = /* @__PURE__ */ structKey("Name");
const KEY_NODE = /* @__PURE__ */ structKey("Node");
const KEY_PAYLOAD = /* @__PURE__ */ structKey("Payload");
const KEY_PORT = /* @__PURE__ */ structKey("Port");
const KEY_SEQ = /* @__PURE__ */ structKey("SeqNo");
const KEY_SOURCE_ADDR = /* @__PURE__ */ structKey("SourceAddr");
const KEY_SOURCE_NODE = /* @__PURE__ */ structKey("SourceNode");
const KEY_SOURCE_PORT = /* @__PURE__ */ structKey("SourcePort");
const KEY_STATE = /* @__PURE__ */ structKey("State");
const KEY_VERSIONS = /* @__PURE__ */ structKey("Vsn");

/**
 * The header byte of a msgpack map with up to 15 entries, to which the number of entries is added.
 */
const SHORT_MAP = 0x80;
/** The size of the map header in bytes. */
const HEAD_BYTES = 1;

function sizeOfPing({ seq, node, sourceAddr, sourcePort, sourceNode }: Ping): number {
  let size = HEAD_BYTES + KEY_SEQ.length + SEQ.sizeOf(seq) + KEY_NODE.length + NAME.sizeOf(node);
  if (sourceAddr.length > 0) size += KEY_SOURCE_ADDR.length + SOURCE.sizeOf(sourceAddr);
  if (sourcePort !== 0) size += KEY_SOURCE_PORT.length + PORT.sizeOf(sourcePort);
  if (sourceNode !== "") size += KEY_SOURCE_NODE.length + NAME.sizeOf(sourceNode);
  return size;
}

function fastPing(table: Field<Ping>): FastBody<Ping> {
  return {
    sizeOf: sizeOfPing,
    read: orTable(table, 5, (reader) => {
      if (!passKey(reader, KEY_NODE)) return undefined;
      const node = NAME.read(reader);
      if (!passKey(reader, KEY_SEQ)) return undefined;
      const seq = SEQ.read(reader);
      if (!passKey(reader, KEY_SOURCE_ADDR)) return undefined;
      const sourceAddr = SOURCE.read(reader);
      if (!passKey(reader, KEY_SOURCE_NODE)) return undefined;
      const sourceNode = NAME.read(reader);
      if (!passKey(reader, KEY_SOURCE_PORT)) return undefined;
      return { type: "ping", seq, node, sourceAddr, sourcePort: PORT.read(reader), sourceNode };
    }),
    write(writer, ping) {
      const { seq, node, sourceAddr, sourcePort, sourceNode } = ping;
      const omitsField = sourceAddr.length === 0 || sourcePort === 0 || sourceNode === "";
      if (omitsField) return table.write(writer, ping);
      writer.uint8(SHORT_MAP | 5);
      writer.raw(KEY_NODE);
      NAME.write(writer, node);
      writer.raw(KEY_SEQ);
      SEQ.write(writer, seq);
      writer.raw(KEY_SOURCE_ADDR);
      SOURCE.write(writer, sourceAddr);
      writer.raw(KEY_SOURCE_NODE);
      NAME.write(writer, sourceNode);
      writer.raw(KEY_SOURCE_PORT);
      PORT.write(writer, sourcePort);
    },
  };
}

function sizeOfAck({ seq, payload }: Ack): number {
  const keyBytes = KEY_SEQ.length + KEY_PAYLOAD.length;
  return HEAD_BYTES + keyBytes + SEQ.sizeOf(seq) + PAYLOAD.sizeOf(payload);
}

function fastAck(table: Field<Ack>): FastBody<Ack> {
  return {
    sizeOf: sizeOfAck,
    read: orTable(table, 2, (reader) => {
      if (!passKey(reader, KEY_PAYLOAD)) return undefined;
      const payload = PAYLOAD.read(reader);
      return passKey(reader, KEY_SEQ) ? { type: "ack", seq: SEQ.read(reader), payload } : undefined;
    }),
    write(writer, { seq, payload }) {
      writer.uint8(SHORT_MAP | 2);
      writer.raw(KEY_PAYLOAD);
      PAYLOAD.write(writer, payload);
      writer.raw(KEY_SEQ);
      SEQ.write(writer, seq);
    },
  };
}

function fastRow(table: Field<PushNodeState>): Field<PushNodeState> {
  return {
    get zero() {
      return table.zero;
    },
    mandatory: true,
    isEmpty: () => false,
    sizeOf: (row) => table.sizeOf(row),
    read: orTable(table, 7, (reader) => {
      if (!passKey(reader, KEY_ADDR)) return undefined;
      const addr = ADDR.read(reader);
      if (!passKey(reader, KEY_INCARNATION)) return undefined;
      const incarnation = INCARNATION.read(reader);
      if (!passKey(reader, KEY_META)) return undefined;
      const meta = META.read(reader);
      if (!passKey(reader, KEY_NAME)) return undefined;
      const name = NAME.read(reader);
      if (!passKey(reader, KEY_PORT)) return undefined;
      const port = PORT.read(reader);
      if (!passKey(reader, KEY_STATE)) return undefined;
      const state = STATE.read(reader);
      if (!passKey(reader, KEY_VERSIONS)) return undefined;
      return { name, addr, port, meta, incarnation, state, versions: VERSIONS.read(reader) };
    }),
    write(writer, row) {
      writer.uint8(SHORT_MAP | 7);
      writer.raw(KEY_ADDR);
      ADDR.write(writer, row.addr);
      writer.raw(KEY_INCARNATION);
      INCARNATION.write(writer, row.incarnation);
      writer.raw(KEY_META);
      META.write(writer, row.meta);
      writer.raw(KEY_NAME);
      NAME.write(writer, row.name);
      writer.raw(KEY_PORT);
      PORT.write(writer, row.port);
      writer.raw(KEY_STATE);
      STATE.write(writer, row.state);
      writer.raw(KEY_VERSIONS);
      VERSIONS.write(writer, row.versions);
    },
  };
}

/**
 * Returns a function that reads a map of `entries` entries with `readUsual`, and falls back to the
 * table-driven codec if `readUsual` returns `undefined`.
 */
function orTable<T>(
  table: Field<T>,
  entries: number,
  readUsual: (reader: Reader) => T | undefined,
): (reader: Reader) => T {
  return (reader) => {
    const start = reader.at;
    const isUsual = reader.left > 2 * entries && reader.uint8() === (SHORT_MAP | entries);
    const value = isUsual ? readUsual(reader) : undefined;
    if (value !== undefined) return value;
    reader.at = start;
    return table.read(reader);
  };
}

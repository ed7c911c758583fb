/**
 * The wire format of anti-entropy. Small messages use datagrams, changes use sessions, and large
 * comparisons use a stream.
 *
 *     08 65 01 [[[store, step, payload], …]]   comparison one step of a comparison per store
 *     08 65 02 [store, hops, delta]            news       a change, sent immediately and
 *                                                         forwarded up to `hops` times
 *     08 65 03 [store, hops, delta, ticket]    offer      like `news`, but the receiver confirms
 *     08 65 04 [store, ticket, replica]        confirmed  the confirmation of an offer
 *     08 65 05 [store, ticket, is ending]      declined   only for an offer sent in a session
 *
 * Nodes with a directory also use these messages:
 *
 *     08 65 06 [store, delta, reach, ticket]   change     a change for the replicas within
 *                                                         `reach`; like an offer if it has a ticket
 *     08 65 07 [store, delta, reach, id]       changeMulticast
 *                                                         like `change`, but answered when all of
 *                                                         these replicas have the change
 *     08 65 08 [id, replicas, refusals, answers, [silent, …]]
 *                                              changeAck  the answer to `changeMulticast`
 *     08 65 09 [store, is chosen, gap]         syncRequest
 *                                                         does the receiver have the contents?
 *     08 65 0a [store, state, rows, gap, clock, [missing, …]]
 *                                              syncResponse
 *     08 65 0b [wall, [high, low, …]]          summary    checksums of all shared stores
 *     08 65 0c [store, ticket, high, low]      handOver   the sender is closing its store: does
 *                                                         the receiver have all of its data?
 *     08 65 0d [store, ticket, state,          handOverAnswer
 *               isTemporary]
 *     08 65 0e [store, ticket, member]         handOverHint
 *
 *     stream:  E0 65   length u32 be  message   length u32 be  message …       one comparison
 *
 * `payload` and `delta` are in the store's own format: see by-digest.ts and range-wire.ts.
 * @module
 */
import {
  bool,
  bytes,
  channelMessage,
  int,
  list,
  optional,
  NO_BYTES,
  readArrayHeader,
  record,
  text,
  uint32,
  writeArrayHeader,
  Reader,
  Writer,
} from "../../core/codec/index.ts";
import type { Field, WireMessage } from "../../core/codec/index.ts";
import { DecodeError, registeredChannel, Slab } from "../../core/kernel/index.ts";
import type { Channel, MessageType } from "../../core/kernel/index.ts";
import { WHOLE_RING } from "../../core/multicast/index.ts";
import type {
  AntiEntropyMessage,
  Change,
  ChangeAck,
  ChangeMulticast,
  Confirmed,
  Declined,
  HandOver,
  MissingReplica,
  News,
  Offer,
  SyncRequest,
  SyncResponse,
  Summary,
  HandOverAnswer,
  HandOverHint,
  ComparisonMessage,
  ComparisonPart,
} from "./messages.ts";
import type { ClockReading } from "./cluster-time.ts";

export const ANTI_ENTROPY_CHANNEL: Channel = registeredChannel("antiEntropy");

/**
 * The capability to read offers and compare maps row by row. Every node with maps advertises it.
 */
export const ROW_RANGES: Channel = registeredChannel("rowRanges");

/**
 * The maximum size, in bytes, of the longest store name. A longer name is refused with
 * `ERR_OPTION`, or is invalid in a message (`tooLarge`). The limit is low because each change
 * repeats the name.
 */
export const MAX_STORE_NAME = 64;
/**
 * The maximum size, in bytes, of the name of a node that confirms a write. A longer name is invalid
 * (`tooLarge`). The limit is far above the longest node name.
 */
const MAX_CONFIRMER_BYTES = 1024;
/**
 * The maximum number of comparisons in one packet. Further comparisons go in another packet. A
 * packet with more is invalid (`tooMany`).
 */
export const MAX_COMPARISON_MESSAGES = 256;
/**
 * The maximum size, in bytes, of one store's payload in a message. A larger payload is invalid
 * (`tooLarge`). The option `maxWordsBytes` sets how much a node reads, and this limit is the
 * greatest value of that option.
 */
export const MAX_BYTES: number = 16 << 20;
/**
 * Unacknowledged bytes that one side of a comparison has sent. Further messages wait. The limit
 * equals the window of a session, and allows 13 MB/s at a round trip of 80 ms.
 */
export const MAX_IN_FLIGHT_BYTES: number = 1 << 20;
/**
 * The maximum number of lanes (32-bit halves) of the checksums in a summary. A summary with more is
 * invalid (`tooMany`). The limit is four times what `MAX_BUCKETS` needs.
 */
const MAX_SUMMARY_LANES = 2048;
/**
 * The maximum number of unresponsive replicas that one acknowledgement of a write names. If there
 * are more, the writer asks each replica directly.
 */
export const MAX_SILENT_NAMES = 256;
/**
 * The maximum number of unreachable replicas that a sync response names. The receiver's doubt about
 * the map ends when none of the named replicas can be running.
 */
export const MAX_MISSING = 16;
/** The ticket of a change that needs no confirmation. */
export const NO_TICKET = 0;
/** The size of a message's prefix and headers, rounded up. */
export const ENVELOPE_BYTES = 16;

const NAME = text(MAX_STORE_NAME);
export const COMPARISON_PART: Field<ComparisonPart> = record<ComparisonPart>({
  store: NAME,
  step: int(0, 65_535),
  payload: bytes(MAX_BYTES),
});

export const COMPARISON: WireMessage<ComparisonMessage> = channelMessage<ComparisonMessage>(
  ANTI_ENTROPY_CHANNEL,
  1,
  "comparison",
  {
    parts: list(COMPARISON_PART, MAX_COMPARISON_MESSAGES),
  },
);

export const NEWS: WireMessage<News> = channelMessage<News>(ANTI_ENTROPY_CHANNEL, 2, "news", {
  store: NAME,
  hops: int(0, 64),
  delta: bytes(MAX_BYTES),
});

const TICKET = int(0, Number.MAX_SAFE_INTEGER);

export const OFFER: WireMessage<Offer> = channelMessage<Offer>(ANTI_ENTROPY_CHANNEL, 3, "offer", {
  store: NAME,
  hops: int(0, 64),
  delta: bytes(MAX_BYTES),
  ticket: TICKET,
});

const REPLICA_NAME = text(MAX_CONFIRMER_BYTES);

export const CONFIRMED: WireMessage<Confirmed> = channelMessage<Confirmed>(
  ANTI_ENTROPY_CHANNEL,
  4,
  "confirmed",
  { store: NAME, ticket: TICKET, replica: REPLICA_NAME },
  // This codec is hand-written, like the codec of `change`, because the application waits for both
  // messages, and the table-driven code that all messages share is slower.
  (table) => ({
    read(reader) {
      if (!readsHead(reader, 3)) return table.read(reader);
      const store = NAME.read(reader);
      return {
        type: "confirmed",
        store,
        ticket: TICKET.read(reader),
        replica: REPLICA_NAME.read(reader),
      };
    },
    write(writer, { store, ticket, replica }) {
      writeArrayHeader(writer, 3);
      NAME.write(writer, store);
      TICKET.write(writer, ticket);
      REPLICA_NAME.write(writer, replica);
    },
    sizeOf: ({ store, ticket, replica }) =>
      1 + NAME.sizeOf(store) + TICKET.sizeOf(ticket) + REPLICA_NAME.sizeOf(replica),
  }),
);

const DECLINED: WireMessage<Declined> = channelMessage<Declined>(
  ANTI_ENTROPY_CHANNEL,
  5,
  "declined",
  { store: NAME, ticket: TICKET, isEnding: bool() },
);

const COUNT = int(0, Number.MAX_SAFE_INTEGER);
const DELTA = bytes(MAX_BYTES, /* @__PURE__ */ new Slab());
const REACH = int(0, WHOLE_RING);
const SPREAD = { store: NAME, delta: DELTA, reach: REACH };

const CHANGE = channelMessage<Change>(
  ANTI_ENTROPY_CHANNEL,
  6,
  "change",
  { ...SPREAD, ticket: TICKET },
  (table) => ({
    read(reader) {
      if (!readsHead(reader, 4)) return table.read(reader);
      const store = NAME.read(reader);
      const delta = DELTA.read(reader);
      return {
        type: "change",
        store,
        delta,
        reach: REACH.read(reader),
        ticket: TICKET.read(reader),
      };
    },
    write(writer, { store, delta, reach, ticket }) {
      writeArrayHeader(writer, 4);
      NAME.write(writer, store);
      DELTA.write(writer, delta);
      REACH.write(writer, reach);
      TICKET.write(writer, ticket);
    },
    sizeOf: ({ store, delta, reach, ticket }) =>
      1 + NAME.sizeOf(store) + DELTA.sizeOf(delta) + REACH.sizeOf(reach) + TICKET.sizeOf(ticket),
  }),
);

/** Consumes a record's one-byte header if it announces exactly `fields` fields. */
function readsHead(reader: Reader, fields: number): boolean {
  const isSo = reader.at < reader.end && reader.bytes[reader.at] === 0x90 + fields;
  if (isSo) reader.at++;
  return isSo;
}

const CLOCK = optional(
  record<ClockReading>({ wallMs: COUNT, ageMs: optional(COUNT), ownMs: optional(COUNT) }, 1),
);

const MISSING_REPLICA = record<MissingReplica>({
  name: REPLICA_NAME,
  address: REPLICA_NAME,
  ageMs: COUNT,
  isCovered: bool(),
});

/** The message types, indexed by their kind minus 1. */
const TYPES = [
  COMPARISON,
  NEWS,
  OFFER,
  CONFIRMED,
  DECLINED,
  CHANGE,
  channelMessage<ChangeMulticast>(ANTI_ENTROPY_CHANNEL, 7, "changeMulticast", {
    ...SPREAD,
    id: COUNT,
  }),
  channelMessage<ChangeAck>(ANTI_ENTROPY_CHANNEL, 8, "changeAck", {
    id: COUNT,
    replicas: uint32(),
    refusals: uint32(),
    answers: uint32(),
    silent: list(REPLICA_NAME, MAX_SILENT_NAMES),
  }),
  channelMessage<SyncRequest>(
    ANTI_ENTROPY_CHANNEL,
    9,
    "syncRequest",
    {
      store: NAME,
      isChosen: bool(),
      gap: text(16),
      clock: CLOCK,
    },
    undefined,
    1,
  ),
  channelMessage<SyncResponse>(
    ANTI_ENTROPY_CHANNEL,
    10,
    "syncResponse",
    {
      store: NAME,
      state: text(16),
      rows: COUNT,
      gap: text(16),
      clock: CLOCK,
      missing: optional(list(MISSING_REPLICA, MAX_MISSING)),
    },
    undefined,
    2,
  ),
  channelMessage<Summary>(
    ANTI_ENTROPY_CHANNEL,
    11,
    "summary",
    {
      wallMs: COUNT,
      sums: list(uint32(), MAX_SUMMARY_LANES),
      ageMs: optional(COUNT),
      ownMs: optional(COUNT),
    },
    undefined,
    2,
  ),
  channelMessage<HandOver>(ANTI_ENTROPY_CHANNEL, 12, "handOver", {
    store: NAME,
    ticket: TICKET,
    high: uint32(),
    low: uint32(),
  }),
  channelMessage<HandOverAnswer>(
    ANTI_ENTROPY_CHANNEL,
    13,
    "handOverAnswer",
    { store: NAME, ticket: TICKET, state: text(16), isTemporary: optional(bool()) },
    undefined,
    1,
  ),
  channelMessage<HandOverHint>(ANTI_ENTROPY_CHANNEL, 14, "handOverHint", {
    store: NAME,
    ticket: TICKET,
    member: REPLICA_NAME,
  }),
] as const;

/** The messages of anti-entropy. */
export const ANTI_ENTROPY_MESSAGES: readonly MessageType<AntiEntropyMessage>[] = TYPES;

export function sizeOfMessage(message: AntiEntropyMessage): number {
  return typeOf(message).sizeOf(message);
}

const LENGTH_BYTES = 4;
const PREFIX_BYTES = 3;

/** Encodes a message as a length-prefixed frame for a stream. */
export function streamFrame(message: AntiEntropyMessage): Uint8Array {
  const type = typeOf(message);
  const length = type.sizeOf(message);
  const frame = new Uint8Array(LENGTH_BYTES + length);
  new DataView(frame.buffer).setUint32(0, length);
  type.encodeInto(message, frame, LENGTH_BYTES);
  return frame;
}

/** Reads a frame of at most `maxBytes`. @throws DecodeError */
export function readFrame(reader: Reader, maxBytes: number): AntiEntropyMessage {
  const length = reader.uint32();
  if (length > maxBytes)
    throw new DecodeError("tooLarge", `the message is too large: ${length} bytes`);
  const body = reader.view(length);
  const kind = body[PREFIX_BYTES - 1];
  const type = TYPES[(kind ?? 0) - 1];
  if (type !== undefined) return type.decode(body, PREFIX_BYTES, length);
  throw new DecodeError("unknownType", `unexpected message kind ${kind ?? "none"} on a stream`);
}

/**
 * Reads the store name from the first bytes of a frame that contains a comparison message.
 * @throws DecodeError
 */
export function storeOfFrame(reader: Reader): string | undefined {
  reader.skip(LENGTH_BYTES);
  if (reader.view(PREFIX_BYTES)[PREFIX_BYTES - 1] !== COMPARISON.prefix[PREFIX_BYTES - 1])
    return undefined;
  // Skip three array headers: those of the message, its list of parts, and the first part.
  for (let depth = 0; depth < 3; depth++) readArrayHeader(reader, MAX_COMPARISON_MESSAGES);
  return NAME.read(reader);
}

function typeOf(message: AntiEntropyMessage): WireMessage<AntiEntropyMessage> {
  const type = TYPES.find((one) => one.type === message.type);
  return type as WireMessage<AntiEntropyMessage>;
}

/** The value of a bytes field, which is empty if the peer has written nil. */
export function bytesOf(field: Uint8Array | undefined): Uint8Array {
  return field ?? NO_BYTES;
}

// Helpers with which stores encode and decode their own payloads.

/** Encodes a value of `field`. */
export function writeField<T>(field: Field<T>, value: T, slab?: Slab): Uint8Array {
  const size = field.sizeOf(value);
  const writer = new Writer(slab?.room(size) ?? new Uint8Array(size));
  field.write(writer, value);
  return writer.bytes;
}

/** Like `writeField`, but prefixes the encoded value with the type byte `tag`. */
export function writeTagged<T>(tag: number, field: Field<T>, value: T): Uint8Array {
  const writer = new Writer(new Uint8Array(1 + field.sizeOf(value)));
  writer.uint8(tag);
  field.write(writer, value);
  return writer.bytes;
}

/** Decodes a value of `field`. @throws DecodeError */
export function readField<T>(field: Field<T>, encoded: Uint8Array): T {
  return field.read(new Reader(encoded));
}

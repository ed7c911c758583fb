/**
 * Decodes what a protocol writes to an exchange. An exchange carries bytes in the protocol's own
 * layout, so this module tries the layouts of hearsay's protocols:
 *
 *     [message]               or [length u32][message]
 *     [length u32][body]      node state
 *     [08][header][body]      a reliable direct message
 *
 * @module
 */
import { Reader } from "../../../hearsay/src/core/codec/index.ts";
import { isBytes, MOVED_BIT } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Message,
  MessageType,
  StreamPart,
  Tenant,
} from "../../../hearsay/src/core/kernel/index.ts";
import { DIRECT, USER_MESSAGE_HEADER } from "../../../hearsay/src/gossip/messaging/wire.ts";
import { PULL, STATE_ACK2 } from "../../../hearsay/src/gossip/scuttlebutt/protocol/wire.ts";
import { WATCH_ANSWER, WATCH_REQUEST } from "../../../hearsay/src/gossip/swim/crashes/wire.ts";
import { StatePart } from "../../../hearsay/src/gossip/swim/exchange/state-stream.ts";
import { ERROR_REPLY, NODE_STATE } from "../../../hearsay/src/gossip/swim/wire.ts";

/** The messages that travel only on streams, and are therefore in no protocol's `wire`. */
const STREAM_TYPES: readonly MessageType[] = [WATCH_REQUEST, WATCH_ANSWER, ERROR_REPLY];
const LENGTH_BYTES = 4;

/** Returns the message that was written, or a message of type `bytes` for any other layout. */
export function streamMessageOf({ wire, guest }: Tenant, data: Uint8Array | StreamPart): Message {
  if (data instanceof StatePart) return stateOf(data);
  const bytes = isBytes(data) ? data : data.encode();
  const types = [...wire.messages, ...STREAM_TYPES];
  const hasLength =
    bytes.length > LENGTH_BYTES && new Reader(bytes).uint32() === bytes.length - LENGTH_BYTES;
  const body = hasLength ? bytes.subarray(LENGTH_BYTES) : bytes;
  const raw = { type: "bytes", size: bytes.length, bytes };
  if (hasLength && types.some(({ type }) => type === STATE_ACK2.type)) {
    return exactly(PULL, body) ?? exactly(STATE_ACK2, body) ?? raw;
  }
  if (types.includes(DIRECT)) return attempt(() => directOf(bytes)) ?? raw;
  // The node moves a guest's letter in packets, but cannot move it inside the guest's own bytes.
  const moved = guest && body.length > 1 && body.with(1, (body[1] as number) | MOVED_BIT);
  return messageOf(types, body) ?? (moved ? messageOf(types, moved) : undefined) ?? raw;
}

/** Decodes a message with its prefix, if it has one of the types. */
export function messageOf(types: readonly MessageType[], bytes: Uint8Array): Message | undefined {
  const type = types.find(({ prefix }) => prefix.every((byte, i) => bytes[i] === byte));
  return type && attempt(() => decoded(type, bytes, type.prefix.length));
}

/** A decoder skips unknown fields and supplies missing fields, so only the size tells the type. */
function exactly(type: MessageType, body: Uint8Array): Message | undefined {
  const message = attempt(() => decoded(type, body, 0));
  return message && type.sizeOf(message) === type.prefix.length + body.length ? message : undefined;
}

function stateOf({ header, rows }: StatePart): Message {
  const states = Object.entries(NODE_STATE);
  const members = rows.map(({ name, state, incarnation }) => {
    return `${name} ${states.find(([, code]) => code === state)?.[0]} ${incarnation}`;
  });
  const message = { type: "pushPull", isJoin: header?.join, members };
  return message;
}

function directOf(bytes: Uint8Array): Message {
  const reader = new Reader(bytes.subarray(1));
  const header = USER_MESSAGE_HEADER.read(reader);
  return decoded(DIRECT, bytes, bytes.length - header.bytes + DIRECT.prefix.length - 1);
}

function decoded(type: MessageType, bytes: Uint8Array, start: number): Message {
  return type.decode(bytes, start, bytes.length);
}

function attempt(decode: () => Message): Message | undefined {
  try {
    return decode();
  } catch {
    return undefined;
  }
}

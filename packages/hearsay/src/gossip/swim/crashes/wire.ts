/**
 * The messages of crash detection, each encoded as `08 6e kind [fields]`. Only nodes of release 10
 * or later receive them.
 *
 *     on a watch   E0 6e request request …      the watcher
 *                  answer answer …              the member
 *     in packets   witnessRequest, testimony, verdict
 *
 * @see docs/protocols/crashes.md#messages
 * @module
 */
import {
  address,
  channelMessage,
  list,
  STREAM_OPENER,
  text,
  uint16,
  uint32,
  uint8,
} from "../../../core/codec/index.ts";
import type { Reader, StreamReader, WireMessage } from "../../../core/codec/index.ts";
import { DecodeError, MAX_NAME_BYTES, MAX_PROCESS_ID_BYTES } from "../../../core/kernel/index.ts";
import type {
  Address,
  Incarnation,
  Message,
  MessageType,
  PeerId,
  Peers,
  ProcessIdentity,
} from "../../../core/kernel/index.ts";
import { ADDRESSED } from "../addressee.ts";

/** Asks the member `node` to keep the connection open. Each repetition renews the watch. */
export interface WatchRequest extends ProcessIdentity {
  readonly type: "watchRequest";
  readonly node: string;
  readonly watcher: string;
  /** The address that the watcher advertises. */
  readonly source: Address;
}

export const WATCH_STATUS = {
  held: 0,
  /** The watch has ended, and may be tried again. */
  later: 1,
  /** The member allows no such watch. */
  never: 2,
  /** The watch is held, but datagrams may no longer reach the member. */
  retest: 3,
} as const;

export interface WatchAnswer extends ProcessIdentity {
  readonly type: "watchAnswer";
  readonly status: number;
}

/** Asks a witness for an inquiry into `node`, whose watch has ended. */
export interface WitnessRequest {
  readonly type: "witnessRequest";
  readonly node: string;
  /** The round-trip time between the watcher and the member. */
  readonly rttMs: number;
}

/** The findings of an inquiry, in the order of their numbers on the wire. */
export const FINDINGS = ["unknown", "answered", "listening", "refused", "silent"] as const;

export interface Testimony {
  readonly type: "testimony";
  readonly node: string;
  /** The member's incarnation, as the witness knows it. */
  readonly incarnation: Incarnation;
  readonly finding: number;
}

/** States that `node` has crashed. The first witness is its watcher. */
export interface CrashVerdict {
  readonly type: "verdict";
  readonly node: string;
  readonly incarnation: Incarnation;
  readonly witnesses: readonly string[];
  readonly rttMs: number;
  /** The member's process if its watch was closed with a FIN, or else an empty string. */
  readonly process: string;
}

export type CrashMessage = WitnessRequest | Testimony | CrashVerdict;

/** The number of other members that must agree with a watcher, if so many exist. */
export const WITNESSES_NEEDED = 2;

const FIRST_RELEASE = 10;

/** Whether the peer reads the messages of this module. */
export function readsCrashMessages(peers: Peers, peer: PeerId): boolean {
  return peers.releaseOf(peer) >= FIRST_RELEASE;
}

const node = text(MAX_NAME_BYTES);
const incarnation = uint32<Incarnation>();
/** The process id is empty if it is not known yet, or if an earlier message has carried it. */
const identity = { process: text(MAX_PROCESS_ID_BYTES), incarnation: uint32() };

export const WATCH_OPENER: Uint8Array = /* @__PURE__ */ Uint8Array.of(
  STREAM_OPENER.exchange,
  ADDRESSED.charCodeAt(0),
);

export const WATCH_REQUEST: WireMessage<WatchRequest> = channelMessage<WatchRequest>(
  ADDRESSED,
  5,
  "watchRequest",
  { node, watcher: node, source: address(), ...identity },
);

export const WATCH_ANSWER: WireMessage<WatchAnswer> = channelMessage<WatchAnswer>(
  ADDRESSED,
  6,
  "watchAnswer",
  { status: uint8(), ...identity },
);

export const CRASH_MESSAGES: readonly MessageType<CrashMessage>[] = [
  channelMessage<WitnessRequest>(ADDRESSED, 7, "witnessRequest", { node, rttMs: uint16() }),
  channelMessage<Testimony>(ADDRESSED, 8, "testimony", { node, incarnation, finding: uint8() }),
  channelMessage<CrashVerdict>(ADDRESSED, 9, "verdict", {
    node,
    incarnation,
    witnesses: list(node, 1 + WITNESSES_NEEDED),
    rttMs: uint16(),
    process: identity.process,
  }),
];

const MAX_WATCH_MESSAGE_BYTES = 1024;
/** The number of bytes that one watch may buffer. A few messages can arrive together. */
export const WATCH_BUFFER_BYTES: number = 4 * MAX_WATCH_MESSAGE_BYTES;

/**
 * Returns the messages on a watch that `bytes` complete.
 * @throws DecodeError
 */
export function readWatchMessages<M extends Message>(
  type: WireMessage<M>,
  stream: StreamReader,
  bytes: Uint8Array,
): M[] {
  const read = (reader: Reader): M => {
    if (type.prefix.every((byte) => reader.uint8() === byte)) return type.read(reader);
    throw new DecodeError("misplacedType", `expected a ${type.type} on a watch`);
  };
  const messages: M[] = [];
  stream.push(bytes);
  for (;;) {
    const message = stream.tryRead(read, MAX_WATCH_MESSAGE_BYTES);
    if (message === undefined) return messages;
    messages.push(message);
  }
}

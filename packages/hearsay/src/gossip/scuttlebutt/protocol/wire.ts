/**
 * The wire format of the per-member state. A digest is `[owner, generation, version]`. A range is
 * an inclusive pair of owner hashes, within which the message lists all digests that the sender
 * has.
 *
 *     08 73 01 [sums, ranges, digests]                    syn    the initiator's digests
 *     08 73 02 [ranges, digests, wants, deltas, stream]   ack    deltas, requests and digests
 *     08 73 03 [wants, deltas, stream]                    ack2   deltas and further requests
 *     08 73 04 [digests]                                  pull   all digests, on a stream
 *
 *     delta   [owner, generation, from, upTo, floor, whole, [[key, version, ttl, value], …]]
 *
 * A `pull` is answered with `ack2` messages. A nil value is a deletion, and a ttl of 0 means no
 * expiry. On a stream, each message is prefixed with its length in four bytes.
 * @module
 */
import {
  bool,
  bytes,
  channelMessage,
  int,
  list,
  record,
  text,
  uint32,
} from "../../../core/codec/index.ts";
import type { WireMessage } from "../../../core/codec/index.ts";
import { MAX_NAME_BYTES, registeredChannel } from "../../../core/kernel/index.ts";
import type { Channel, Message } from "../../../core/kernel/index.ts";

export const STATE_CHANNEL: Channel = registeredChannel("state");

/** A node's version of an owner's state. */
export interface StateDigest {
  readonly owner: string;
  readonly generation: number;
  readonly version: number;
}

/** The wire form of a key and its value. */
export interface DeltaEntry {
  readonly key: string;
  readonly version: number;
  /**
   * The remaining time to live in milliseconds, or 0 for no expiry. For a tombstone, the value is 1
   * if the key has expired.
   */
  readonly ttlMs: number;
  /** The value, or `undefined` if the key was deleted. */
  readonly value: Uint8Array | undefined;
}

/** All changes to one owner's state after version `from`, up to and including version `upTo`. */
export interface OwnerDelta {
  readonly owner: string;
  readonly generation: number;
  readonly from: number;
  readonly upTo: number;
  /** Tombstones up to this version were garbage-collected. */
  readonly floor: number;
  /**
   * Whether the delta is the owner's whole state. If so, the receiver deletes all keys that it
   * omits.
   */
  readonly whole: boolean;
  readonly entries: readonly DeltaEntry[];
}

/** The first message of an exchange: digests of the sender's state. */
export interface StateSyn extends Message {
  readonly type: "syn";
  /** A four-byte checksum for each group of owners. The number of groups is a power of two. */
  readonly sums: Uint8Array | undefined;
  readonly ranges: readonly number[];
  readonly digests: readonly StateDigest[];
}

/**
 * The second message of an exchange: requests for the state that the sender lacks, and the deltas
 * that the receiver lacks.
 */
export interface StateAck extends Message {
  readonly type: "ack";
  readonly ranges: readonly number[];
  readonly digests: readonly StateDigest[];
  readonly wants: readonly StateDigest[];
  readonly deltas: readonly OwnerDelta[];
  /** Whether the remaining state is too large for packets, and must be requested on a stream. */
  readonly stream: boolean;
}

/** The third message of an exchange: the deltas that the receiver has requested. */
export interface StateAck2 extends Message {
  readonly type: "ack2";
  readonly wants: readonly StateDigest[];
  readonly deltas: readonly OwnerDelta[];
  readonly stream: boolean;
}

export interface Pull extends Message {
  readonly type: "pull";
  readonly digests: readonly StateDigest[];
}

/** Any message of a three-way exchange. */
export type StateMessage = StateSyn | StateAck | StateAck2 | Pull;

/**
 * The number of groups of members for which checksums are sent, which gives 256 bytes of checksums
 * in a syn. In larger clusters, the groups become larger.
 */
export const MAX_PARTS = 64;
/**
 * The number of range bounds in a message, which is two for each group of members. A message with
 * more bounds is invalid (`tooMany`).
 */
const MAX_RANGES = 128;
/**
 * The number of owners in one message. A message with more owners is invalid (`tooMany`). The limit
 * is far above the size of any real cluster.
 */
export const MAX_DIGESTS = 65_536;
/**
 * The number of keys in one message. A message with more keys is invalid (`tooMany`). The limit is
 * the upper bound of the option `maxKeys`.
 */
const MAX_ENTRIES = 65_536;
/** The upper bound of the option `maxValueBytes`. */
const LARGEST_VALUE_BYTES = 1 << 20;

const VERSION = int(0, Number.MAX_SAFE_INTEGER);
const DIGEST = record<StateDigest>({
  owner: text(MAX_NAME_BYTES),
  generation: uint32(),
  version: VERSION,
});
const ENTRY = record<DeltaEntry>({
  key: text(1024),
  version: VERSION,
  ttlMs: VERSION,
  value: bytes(LARGEST_VALUE_BYTES),
});
const DELTA = record<OwnerDelta>({
  owner: text(MAX_NAME_BYTES),
  generation: uint32(),
  from: VERSION,
  upTo: VERSION,
  floor: VERSION,
  whole: bool(),
  entries: list(ENTRY, MAX_ENTRIES),
});

export const STATE_SYN: WireMessage<StateSyn> = channelMessage<StateSyn>(STATE_CHANNEL, 1, "syn", {
  sums: bytes(4 * MAX_PARTS),
  ranges: list(uint32(), MAX_RANGES),
  digests: list(DIGEST, MAX_DIGESTS),
});
export const STATE_ACK: WireMessage<StateAck> = channelMessage<StateAck>(STATE_CHANNEL, 2, "ack", {
  ranges: list(uint32(), MAX_RANGES),
  digests: list(DIGEST, MAX_DIGESTS),
  wants: list(DIGEST, MAX_DIGESTS),
  deltas: list(DELTA, MAX_DIGESTS),
  stream: bool(),
});
export const STATE_ACK2: WireMessage<StateAck2> = channelMessage<StateAck2>(
  STATE_CHANNEL,
  3,
  "ack2",
  {
    wants: list(DIGEST, MAX_DIGESTS),
    deltas: list(DELTA, MAX_DIGESTS),
    stream: bool(),
  },
);
export const PULL: WireMessage<Pull> = channelMessage<Pull>(STATE_CHANNEL, 4, "pull", {
  digests: list(DIGEST, MAX_DIGESTS),
});

export function digestSize(digest: StateDigest): number {
  return DIGEST.sizeOf(digest);
}

export function entrySize(entry: DeltaEntry): number {
  return ENTRY.sizeOf(entry);
}

/** Returns the size of a delta without its entries, in bytes. */
export function deltaHeadSize(delta: OwnerDelta): number {
  // The header of a non-empty list may take two more bytes than the header of an empty list.
  return DELTA.sizeOf({ ...delta, entries: [] }) + 2;
}

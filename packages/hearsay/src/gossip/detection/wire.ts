/**
 * The wire format of the heartbeat detectors' messages, which are sent in datagrams.
 *
 *     08 68 01 [[[name, heartbeat], …]]                              heartbeats
 *     08 68 02 [[suspect, …], [[by, stamp, bits], …], [name, …]]     suspicions
 *
 * The first entry of `heartbeats` is the sender's own heartbeat. Only GEMS sends `suspicions`,
 * which lists the suspects, one row for each accusing member, and the failed members. In `bits`,
 * bit `i % 8` of byte `i / 8` stands for the suspect at index `i` of the list.
 * @module
 */
import { bytes, channelMessage, int, list, record, text } from "../../core/codec/index.ts";
import { MAX_NAME_BYTES, registeredChannel } from "../../core/kernel/index.ts";
import type { Channel, Message, MessageType } from "../../core/kernel/index.ts";

export const HEARTBEAT_CHANNEL: Channel = registeredChannel("detection");

/** The largest heartbeat, 2^52, which leaves a margin within the safe integers. */
export const LARGEST_HEARTBEAT: number = 4_503_599_627_370_496;
/**
 * The number of suspects in one message. Further suspects are sent in further messages, and a
 * received message with more is invalid (`tooMany`). The bits of a row take at most 32 bytes.
 */
export const MAX_SUSPECTS = 256;
/**
 * The number of heartbeats in one message. The limit is more than fit into the largest datagram.
 */
const MAX_ENTRIES = 16_384;

/** The latest heartbeat of a member. */
export interface Heartbeat {
  readonly name: string;
  readonly heartbeat: number;
}

/** A part of the table of heartbeats. */
export interface Heartbeats extends Message {
  readonly type: "heartbeats";
  readonly entries: readonly Heartbeat[];
}

/** The suspicions of one member, as a bit set over the `suspects` of the message. */
export interface SuspectRow {
  readonly by: string;
  /** The member's heartbeat when it last changed its suspects. */
  readonly stamp: number;
  readonly bits: Uint8Array | undefined;
}

/** A part of the sender's suspect matrix, which records who suspects which members. */
export interface SuspicionReport extends Message {
  readonly type: "suspicions";
  readonly suspects: readonly string[];
  readonly rows: readonly SuspectRow[];
  /** The suspects on which a consensus has been reached. */
  readonly decided: readonly string[];
}

/** A message of the heartbeat detectors. */
export type HeartbeatMessage = Heartbeats | SuspicionReport;

const NAME = text(MAX_NAME_BYTES);
const HEARTBEAT = int(0, LARGEST_HEARTBEAT);
const ENTRY = record<Heartbeat>({ name: NAME, heartbeat: HEARTBEAT });
const ROW = record<SuspectRow>({ by: NAME, stamp: HEARTBEAT, bits: bytes(MAX_SUSPECTS / 8) });

/** Functions that return the exact encoded size of each part of a message, for filling a packet. */
export const partSize: {
  readonly entry: (entry: Heartbeat) => number;
  readonly row: (row: SuspectRow) => number;
  readonly name: (name: string) => number;
} = { entry: ENTRY.sizeOf.bind(ENTRY), row: ROW.sizeOf.bind(ROW), name: NAME.sizeOf };

/** An upper bound on the bytes of a message's prefix and list headers. */
export const MESSAGE_BYTES = 16;

/** The messages of the heartbeat detectors. */
export const HEARTBEAT_MESSAGES: readonly MessageType<HeartbeatMessage>[] = [
  channelMessage<Heartbeats>(HEARTBEAT_CHANNEL, 1, "heartbeats", {
    entries: list(ENTRY, MAX_ENTRIES),
  }),
  channelMessage<SuspicionReport>(HEARTBEAT_CHANNEL, 2, "suspicions", {
    suspects: list(NAME, MAX_SUSPECTS),
    rows: list(ROW, MAX_ENTRIES),
    decided: list(NAME, MAX_SUSPECTS),
  }),
];

/** Returns at most `max` parts, starting where the previous round ended. */
export function rotate<T>(parts: readonly T[], max: number, round: number): readonly T[] {
  if (parts.length <= max) return parts;
  const first = (round * max) % parts.length;
  return [...parts.slice(first), ...parts.slice(0, first)].slice(0, max);
}

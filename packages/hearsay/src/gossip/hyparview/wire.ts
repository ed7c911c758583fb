/**
 * HyParView's messages. All except `shuffleReply` and the probes of contacts are sent on links.
 *
 *     08 76 01 [priority]                neighbour      asks to become a neighbour; also the paper's JOIN
 *     08 76 02 []                        accepted
 *     08 76 03 []                        refused
 *     08 76 04 []                        disconnect     the sender has evicted the receiver from its active view
 *     08 76 05 [newcomer, hops]          forwardJoin    a random walk
 *     08 76 06 [origin, hops, entries]   shuffle        a random walk
 *     08 76 07 [entries]                 shuffleReply   from the last node of the walk to the origin
 *     08 76 08 []                        beat           a heartbeat
 * @module
 */
import { channelMessage, list, uint8 } from "../../core/codec/index.ts";
import type { WireMessage } from "../../core/codec/index.ts";
import { registeredChannel } from "../../core/kernel/index.ts";
import type { Channel, MessageType } from "../../core/kernel/index.ts";
import { contactMessages } from "../overlay/probes.ts";
import type { ContactMessage } from "../overlay/probes.ts";
import { PEER_ENTRY } from "../overlay/peer-entry.ts";
import type { PeerEntry } from "../overlay/peer-entry.ts";

export const HYPARVIEW_CHANNEL: Channel = registeredChannel("hyparview");

/**
 * Peers in one shuffle: the sender, plus the upper bounds of `shuffleActive` and `shufflePassive`.
 * A message with more is invalid (`tooMany`).
 */
const MAX_SHUFFLED = 129;

/** The priority of a request to become a neighbour. Only `low` may be refused. */
export const PRIORITY = { low: 0, high: 1, join: 2 } as const;

export interface Neighbour {
  readonly type: "neighbour";
  readonly priority: number;
}

export interface Bare {
  readonly type: "accepted" | "refused" | "disconnect" | "beat";
}

export interface ForwardJoin {
  readonly type: "forwardJoin";
  readonly newcomer: PeerEntry;
  readonly hops: number;
}

export interface Shuffle {
  readonly type: "shuffle";
  readonly origin: PeerEntry;
  readonly hops: number;
  readonly entries: readonly PeerEntry[];
}

export interface ShuffleReply {
  readonly type: "shuffleReply";
  readonly entries: readonly PeerEntry[];
}

export type HyParViewMessage =
  | Neighbour
  | Bare
  | ForwardJoin
  | Shuffle
  | ShuffleReply
  | ContactMessage;

function bare(kind: number, type: Bare["type"]): WireMessage<Bare> {
  return channelMessage<Bare>(HYPARVIEW_CHANNEL, kind, type, {});
}

export const HYPARVIEW_MESSAGES: readonly MessageType<HyParViewMessage>[] = [
  channelMessage<Neighbour>(HYPARVIEW_CHANNEL, 1, "neighbour", { priority: uint8() }),
  bare(2, "accepted"),
  bare(3, "refused"),
  bare(4, "disconnect"),
  channelMessage<ForwardJoin>(HYPARVIEW_CHANNEL, 5, "forwardJoin", {
    newcomer: PEER_ENTRY,
    hops: uint8(),
  }),
  channelMessage<Shuffle>(HYPARVIEW_CHANNEL, 6, "shuffle", {
    origin: PEER_ENTRY,
    hops: uint8(),
    entries: list(PEER_ENTRY, MAX_SHUFFLED),
  }),
  channelMessage<ShuffleReply>(HYPARVIEW_CHANNEL, 7, "shuffleReply", {
    entries: list(PEER_ENTRY, MAX_SHUFFLED),
  }),
  bare(8, "beat"),
  ...contactMessages(HYPARVIEW_CHANNEL),
];

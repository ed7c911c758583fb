/**
 * HyParView's messages. All except `shuffleReply` and the probes of contacts are sent on links.
 * `neighbour` also serves as the paper's JOIN.
 *
 *     08 76 01 [priority, zone?]        neighbour     asks to become a neighbour
 *     08 76 02 [zone?]                  accepted
 *     08 76 03 [zone?]                  refused
 *     08 76 04 []                       disconnect    the sender has evicted the receiver
 *     08 76 05 [newcomer, hops]         forwardJoin   a random walk
 *     08 76 06 [origin, hops, entries]  shuffle       a random walk
 *     08 76 07 [entries]                shuffleReply  from the walk's last node to the origin
 *     08 76 08 [isAnswer]               keepAlive     a heartbeat
 *     08 76 09 [bridges]                bridges       only to a neighbour that has stated a zone
 *
 * @module
 */
import {
  bool,
  channelMessage,
  list,
  optional,
  record,
  uint32,
  uint8,
} from "../../core/codec/index.ts";
import type { RecordTable, WireMessage } from "../../core/codec/index.ts";
import { registeredChannel } from "../../core/kernel/index.ts";
import type { Channel, MessageType } from "../../core/kernel/index.ts";
import { contactMessages } from "../overlay/probes.ts";
import type { ContactMessage } from "../overlay/probes.ts";
import { ZONED_ENTRY } from "../overlay/peer-entry.ts";
import type { ZonedEntry } from "../overlay/peer-entry.ts";

export const HYPARVIEW_CHANNEL: Channel = registeredChannel("hyparview");

/**
 * The maximum number of peers in one shuffle: the sender, plus the upper bounds of `shuffleActive`
 * and `shufflePassive`. A message with more peers is invalid (`tooMany`).
 */
const MAX_SHUFFLED = 129;

/** The maximum number of bridges in one report, which is enough for 32 other zones. */
export const MAX_LISTED_BRIDGES = 96;

/** The priority of a request to become a neighbour. Only `low` may be refused. */
export const PRIORITY = { low: 0, high: 1, join: 2 } as const;

export interface Neighbour {
  readonly type: "neighbour";
  readonly priority: number;
  readonly zone?: number | undefined;
}

interface NeighbourReply {
  readonly type: "accepted" | "refused";
  readonly zone?: number | undefined;
}

interface Disconnect {
  readonly type: "disconnect";
}

interface KeepAliveMessage {
  readonly type: "keepAlive";
  readonly isAnswer: boolean;
}

/** A link from the sender's zone to `zone`, which starts `hops` links away from the sender. */
export interface Bridge {
  readonly zone: number;
  readonly rank: number;
  readonly hops: number;
}

interface BridgeReport {
  readonly type: "bridges";
  readonly bridges: readonly Bridge[];
}

export interface ForwardJoin {
  readonly type: "forwardJoin";
  readonly newcomer: ZonedEntry;
  readonly hops: number;
}

export interface Shuffle {
  readonly type: "shuffle";
  readonly origin: ZonedEntry;
  readonly hops: number;
  readonly entries: readonly ZonedEntry[];
}

export interface ShuffleReply {
  readonly type: "shuffleReply";
  readonly entries: readonly ZonedEntry[];
}

export type HyParViewMessage =
  | Neighbour
  | NeighbourReply
  | Disconnect
  | KeepAliveMessage
  | BridgeReport
  | ForwardJoin
  | Shuffle
  | ShuffleReply
  | ContactMessage;

/** Defines a message whose last field is omitted when empty. */
function extended<M extends HyParViewMessage>(
  kind: number,
  type: M["type"],
  fields: RecordTable<M>,
): WireMessage<M> {
  return channelMessage<M>(HYPARVIEW_CHANNEL, kind, type, fields, undefined, 1);
}

export const HYPARVIEW_MESSAGES: readonly MessageType<HyParViewMessage>[] = [
  extended<Neighbour>(1, "neighbour", { priority: uint8(), zone: optional(uint32()) }),
  extended<NeighbourReply>(2, "accepted", { zone: optional(uint32()) }),
  extended<NeighbourReply>(3, "refused", { zone: optional(uint32()) }),
  channelMessage<Disconnect>(HYPARVIEW_CHANNEL, 4, "disconnect", {}),
  channelMessage<ForwardJoin>(HYPARVIEW_CHANNEL, 5, "forwardJoin", {
    newcomer: ZONED_ENTRY,
    hops: uint8(),
  }),
  channelMessage<Shuffle>(HYPARVIEW_CHANNEL, 6, "shuffle", {
    origin: ZONED_ENTRY,
    hops: uint8(),
    entries: list(ZONED_ENTRY, MAX_SHUFFLED),
  }),
  channelMessage<ShuffleReply>(HYPARVIEW_CHANNEL, 7, "shuffleReply", {
    entries: list(ZONED_ENTRY, MAX_SHUFFLED),
  }),
  channelMessage<KeepAliveMessage>(HYPARVIEW_CHANNEL, 8, "keepAlive", { isAnswer: bool() }),
  channelMessage<BridgeReport>(HYPARVIEW_CHANNEL, 9, "bridges", {
    bridges: list(
      record<Bridge>({ zone: uint32(), rank: uint32(), hops: uint8() }),
      MAX_LISTED_BRIDGES,
    ),
  }),
  ...contactMessages(HYPARVIEW_CHANNEL),
];

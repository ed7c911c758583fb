/**
 * The wire format of the spanning tree, whose messages are sent as datagrams.
 *
 *     08 61 01 [origin, epoch, number, topic, hops, payload]   leaf   a publication
 *     08 61 02 [[[origin, epoch, number], …]]                  ack    these messages have arrived
 *     08 61 03 [[[origin, epoch, number], …]]                  nak    resend these messages
 *     08 61 04 [origin, epoch, number]                         tail   the origin's latest number
 *
 * @module
 */
import { channelMessage, list, record } from "../../../../hearsay/src/core/codec/index.ts";
import type { WireMessage } from "../../../../hearsay/src/core/codec/index.ts";
import { registeredChannel } from "../../../../hearsay/src/core/kernel/index.ts";
import type { Channel, Message, MessageType } from "../../../../hearsay/src/core/kernel/index.ts";
import {
  PUBLICATION_FIELDS,
  PUBLICATION_ID_FIELDS,
} from "../../../../hearsay/src/gossip/broadcast/publication.ts";
import type {
  Publication,
  PublicationId,
} from "../../../../hearsay/src/gossip/broadcast/publication.ts";

export const TREE_CHANNEL: Channel = registeredChannel("tree");

/**
 * The maximum number of message ids in an ack or nak of a spanning tree. A message with more ids is
 * invalid (`tooMany`). A node also requests missing messages only this far back, so older gaps are
 * never filled. The limit bounds the requests that one gap causes.
 */
export const MAX_NAMED = 64;

export interface Leaf extends Message, Publication {
  readonly type: "leaf";
  readonly hops: number;
}

export interface Named extends Message {
  readonly type: "ack" | "nak";
  readonly ids: readonly PublicationId[];
}

export interface Tail extends Message, PublicationId {
  readonly type: "tail";
}

export type TreeMessage = Leaf | Named | Tail;

const IDS = list(record<PublicationId>(PUBLICATION_ID_FIELDS), MAX_NAMED);

export const LEAF: WireMessage<Leaf> = channelMessage<Leaf>(
  TREE_CHANNEL,
  1,
  "leaf",
  PUBLICATION_FIELDS,
);

export const TREE_MESSAGES: readonly MessageType<TreeMessage>[] = [
  LEAF,
  channelMessage<Named>(TREE_CHANNEL, 2, "ack", { ids: IDS }),
  channelMessage<Named>(TREE_CHANNEL, 3, "nak", { ids: IDS }),
  channelMessage<Tail>(TREE_CHANNEL, 4, "tail", PUBLICATION_ID_FIELDS),
];

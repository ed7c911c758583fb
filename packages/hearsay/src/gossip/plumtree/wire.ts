/**
 * Plumtree on the wire, on links alone.
 *
 *     08 62 01 [origin, epoch, number, topic, hops, payload, tree, ask after, age, stamp?]     gossip     eager push
 *     08 62 02 [[[origin, epoch, number, hops, tree, late, ask after, more, large?], …]]        announce   lazy push, the paper's IHAVE
 *     08 62 03 [[origin, epoch, number] or nil, tree]                  graft      be eager with me, and send me this
 *     08 62 04 [tree]                                                  prune      be lazy with me
 *     08 62 05 [origin, epoch, number, topic, hops, tree, ask after, [payload, …], stamp?]      batch      eager push of several
 *
 * `tree` is the name of the node whose tree is meant. It is empty for the tree of the publication's
 * origin, and in `graft` and `prune` for all trees. The payloads of a `batch` have the numbers
 * from `number` on.
 *
 * @module
 */
import {
  bool,
  channelMessage,
  int,
  list,
  optional,
  record,
  uint16,
  uint32,
} from "../../core/codec/index.ts";
import type { WireMessage } from "../../core/codec/index.ts";
import { registeredChannel } from "../../core/kernel/index.ts";
import type { Channel, Message, MessageType } from "../../core/kernel/index.ts";
import { PUBLICATION_ID_FIELDS } from "../broadcast/publication.ts";
import type { PublicationId } from "../broadcast/publication.ts";
import { BATCH_FIELDS, batchBody } from "./batch.ts";
import type { Batch } from "./batch.ts";
import { GOSSIP_FIELDS, gossipBody, TREE } from "./gossip.ts";
import type { Gossip } from "./gossip.ts";

export type { Batch } from "./batch.ts";
export type { Gossip } from "./gossip.ts";

export const PLUMTREE_CHANNEL: Channel = registeredChannel("plumtree");
/** The capability of nodes that read batches and announcements of runs. */
export const PLUMTREE_RUNS: Channel = registeredChannel("plumtreeRuns");

/**
 * Announcements in one message. Others go in another message. The limit bounds the work for one
 * message.
 */
export const MAX_ANNOUNCED = 1024;
/** Consecutive publications that one announcement can name. The limit equals that of a batch. */
export const MAX_RUN = 1024;
export interface Announcement extends PublicationId {
  /** Hops that the payload would have crossed. */
  readonly hops: number;
  /** As in the payload's message. */
  readonly tree: string;
  /** Whether it was fetched, and does not travel on the tree: a node that lacks it asks at once. */
  readonly isLate: boolean;
  readonly askAfterMs: number;
  /** How many publications with the next numbers are announced, too. */
  readonly more: number;
  /** Whether the payload is large, so that it may take long to arrive. */
  readonly isLarge?: boolean | undefined;
}

export interface Announce extends Message {
  readonly type: "announce";
  readonly announcements: readonly Announcement[];
}

export interface Graft extends Message {
  readonly type: "graft";
  /** What to send at once; nothing when only the link is to become eager. */
  readonly wanted: PublicationId | undefined;
  /** The tree in which the link becomes eager; empty for all. */
  readonly tree: string;
}

export interface Prune extends Message {
  readonly type: "prune";
  /** The tree in which the link becomes lazy; empty for all. */
  readonly tree: string;
}

export type PlumtreeMessage = Gossip | Batch | Announce | Graft | Prune;

const ANNOUNCEMENT = record<Announcement>(
  {
    ...PUBLICATION_ID_FIELDS,
    hops: uint16(),
    tree: TREE,
    isLate: bool(),
    askAfterMs: uint32(),
    more: int(0, MAX_RUN),
    isLarge: optional(bool()),
  },
  1,
);
const ID = record<PublicationId>(PUBLICATION_ID_FIELDS);

export const GOSSIP: WireMessage<Gossip> = channelMessage<Gossip>(
  PLUMTREE_CHANNEL,
  1,
  "gossip",
  GOSSIP_FIELDS,
  (table) => gossipBody(GOSSIP_FIELDS, table),
  1,
);

export const BATCH: WireMessage<Batch> = channelMessage<Batch>(
  PLUMTREE_CHANNEL,
  5,
  "batch",
  BATCH_FIELDS,
  (table) => batchBody(BATCH_FIELDS, table),
  1,
);

export const PLUMTREE_MESSAGES: readonly MessageType<PlumtreeMessage>[] = [
  GOSSIP,
  channelMessage<Announce>(PLUMTREE_CHANNEL, 2, "announce", {
    announcements: list(ANNOUNCEMENT, MAX_ANNOUNCED),
  }),
  channelMessage<Graft>(PLUMTREE_CHANNEL, 3, "graft", { wanted: optional(ID), tree: TREE }),
  channelMessage<Prune>(PLUMTREE_CHANNEL, 4, "prune", { tree: TREE }),
  BATCH,
];

/**
 * Plumtree's messages, which are all sent on links.
 *
 *     08 62 01  gossip     eager push
 *               [origin, epoch, number, topic, hops, payload, tree, ask after, age, stamp?]
 *     08 62 02  announce   lazy push, the paper's IHAVE
 *               [[[origin, epoch, number, hops, tree, late, ask after, more, large?], …]]
 *     08 62 03  graft      makes the link eager, and requests a payload
 *               [[origin, epoch, number] or nil, tree]
 *     08 62 04  prune      makes the link lazy
 *               [tree]
 *     08 62 05  batch      eager push of several payloads
 *               [origin, epoch, number, topic, hops, tree, ask after, [payload, …], stamp?]
 *     08 62 06  checkpoint requests an ack, and says whether more payloads are queued
 *               [ticket, pause]
 *     08 62 07  ack        everything before the checkpoint has arrived
 *               [ticket]
 *     08 62 08  piece      a part of a large payload
 *               [offset, total bytes, the fields of gossip]
 *
 * Only gossip nodes send checkpoints and pieces, and only to peers whose summaries ask for them.
 *
 * `tree` is the name of the tree's owner. An empty name means the tree of the publication's origin,
 * or all trees in `graft` and `prune`. The payloads of a `batch` are numbered from `number`.
 *
 * The codecs of `gossip` and `batch` are written by hand, because they dominate the cost of a busy
 * topic. `wire.test.ts` compares them with the generic codecs.
 * @module
 */
import {
  optional,
  text,
  uint32,
  bytes,
  list,
  uint16,
  bool,
  channelMessage,
  int,
  record,
} from "../../core/codec/index.ts";
import type {
  FastBody,
  Field,
  Reader,
  RecordTable,
  Writer,
  WireMessage,
} from "../../core/codec/index.ts";
import { MAX_NAME_BYTES, registeredChannel } from "../../core/kernel/index.ts";
import type { Message, Channel, MessageType } from "../../core/kernel/index.ts";
import {
  PUBLICATION_FIELDS,
  STAMP,
  MAX_PAYLOAD_BYTES,
  MAX_TOPIC_BYTES,
  PAYLOADS,
  PUBLICATION_ID_FIELDS,
} from "../broadcast/publication.ts";
import type { Publication, Stamped, PublicationId } from "../broadcast/publication.ts";

export const PLUMTREE_CHANNEL: Channel = registeredChannel("plumtree");
/** The capability of nodes that can decode batches and announcements of ranges. */
export const PLUMTREE_BATCHES: Channel = registeredChannel("plumtreeRuns");

/**
 * The maximum number of announcements in one message. Further announcements are sent in another
 * message. The limit bounds the work for one message.
 */
export const MAX_ANNOUNCED = 1024;
/**
 * The maximum number of consecutive publications that one announcement can name. The limit equals
 * that of a batch.
 */
export const MAX_ANNOUNCED_RANGE = 1024;

export interface Gossip extends Message, Publication, Stamped {
  readonly type: "gossip";
  /** The number of links that the payload has crossed when it arrives; the paper's round. */
  readonly hops: number;
  /** The owner of the tree on which the payload travels; empty for the origin's tree. */
  readonly tree: string;
  /**
   * Milliseconds to wait for the payload after its announcement; 0 for the receiver's
   * `graftAfterMs`.
   */
  readonly askAfterMs: number;
  /** The approximate age of the payload, if the message answers a graft. */
  readonly ageMs: number | undefined;
}

const TREE: Field<string> = text(MAX_NAME_BYTES);

/** The fields that `gossipBody` encodes. */
export const GOSSIP_FIELDS: RecordTable<Gossip> = {
  ...PUBLICATION_FIELDS,
  tree: TREE,
  askAfterMs: uint32(),
  ageMs: optional(uint32()),
  stamp: STAMP,
};

/** msgpack array headers. The longer form of each message ends with the optional stamp. */
const ARRAY_OF_8 = 0x98;
const ARRAY_OF_9 = 0x99;
const ARRAY_OF_10 = 0x9a;

/** @param table the generic codec, which decodes messages with an unexpected number of fields */
function gossipBody(fields: RecordTable<Gossip>, table: Field<Gossip>): FastBody<Gossip> {
  const { origin, epoch, number, topic, hops, payload, tree, askAfterMs, ageMs } = fields;
  return {
    read(reader: Reader): Gossip {
      const header = reader.left === 0 ? 0 : reader.bytes[reader.at];
      if (header !== ARRAY_OF_9 && header !== ARRAY_OF_10) return table.read(reader);
      reader.at++;
      return {
        type: "gossip",
        origin: origin.read(reader),
        epoch: epoch.read(reader),
        number: number.read(reader),
        topic: topic.read(reader),
        hops: hops.read(reader),
        payload: payload.read(reader),
        tree: tree.read(reader),
        askAfterMs: askAfterMs.read(reader),
        ageMs: ageMs.read(reader),
        stamp: header === ARRAY_OF_10 ? STAMP.read(reader) : undefined,
      };
    },
    write(writer: Writer, gossip: Gossip): void {
      writer.uint8(gossip.stamp === undefined ? ARRAY_OF_9 : ARRAY_OF_10);
      origin.write(writer, gossip.origin);
      epoch.write(writer, gossip.epoch);
      number.write(writer, gossip.number);
      topic.write(writer, gossip.topic);
      hops.write(writer, gossip.hops);
      payload.write(writer, gossip.payload);
      tree.write(writer, gossip.tree);
      askAfterMs.write(writer, gossip.askAfterMs);
      ageMs.write(writer, gossip.ageMs);
      if (gossip.stamp !== undefined) STAMP.write(writer, gossip.stamp);
    },
    sizeOf(gossip: Gossip): number {
      return (
        1 +
        origin.sizeOf(gossip.origin) +
        epoch.sizeOf(gossip.epoch) +
        number.sizeOf(gossip.number) +
        topic.sizeOf(gossip.topic) +
        hops.sizeOf(gossip.hops) +
        payload.sizeOf(gossip.payload) +
        tree.sizeOf(gossip.tree) +
        askAfterMs.sizeOf(gossip.askAfterMs) +
        ageMs.sizeOf(gossip.ageMs) +
        (gossip.stamp === undefined ? 0 : STAMP.sizeOf(gossip.stamp))
      );
    },
  };
}

/**
 * The maximum number of publications in one Plumtree message. A message with more publications is
 * invalid (`tooMany`). The limit is far above the `MAX_BURST` that this version sends.
 */
const MAX_BATCHED = 1024;

/** Publications of one origin on one topic, with consecutive numbers and the same stamp. */
export interface Batch extends Message, PublicationId, Stamped {
  readonly type: "batch";
  readonly topic: string;
  /** `hops`, `tree` and `askAfterMs` have the same meaning as in `Gossip`. */
  readonly hops: number;
  readonly tree: string;
  readonly askAfterMs: number;
  readonly payloads: readonly (Uint8Array | undefined)[];
}

/** The fields that `batchBody` encodes. */
export const BATCH_FIELDS: RecordTable<Batch> = {
  ...PUBLICATION_ID_FIELDS,
  topic: text(MAX_TOPIC_BYTES),
  hops: uint16(),
  tree: TREE,
  askAfterMs: uint32(),
  payloads: list(bytes(MAX_PAYLOAD_BYTES, PAYLOADS), MAX_BATCHED),
  stamp: STAMP,
};

/** @param table the generic codec, which decodes messages with an unexpected number of fields */
function batchBody(fields: RecordTable<Batch>, table: Field<Batch>): FastBody<Batch> {
  const { origin, epoch, number, topic, hops, tree, askAfterMs, payloads } = fields;
  return {
    read(reader: Reader): Batch {
      const header = reader.left === 0 ? 0 : reader.bytes[reader.at];
      if (header !== ARRAY_OF_8 && header !== ARRAY_OF_9) return table.read(reader);
      reader.at++;
      return {
        type: "batch",
        origin: origin.read(reader),
        epoch: epoch.read(reader),
        number: number.read(reader),
        topic: topic.read(reader),
        hops: hops.read(reader),
        tree: tree.read(reader),
        askAfterMs: askAfterMs.read(reader),
        payloads: payloads.read(reader),
        stamp: header === ARRAY_OF_9 ? STAMP.read(reader) : undefined,
      };
    },
    write: (writer: Writer, batch: Batch) => table.write(writer, batch),
    sizeOf: (batch: Batch) => table.sizeOf(batch),
  };
}

export interface Announcement extends PublicationId {
  /** The number of links that the payload would have crossed if it had been sent instead. */
  readonly hops: number;
  /** The owner of the tree on which the payload travels, as in `Gossip`. */
  readonly tree: string;
  /**
   * Whether the payload was fetched outside the tree, so that a node must request it immediately.
   */
  readonly isLate: boolean;
  readonly askAfterMs: number;
  /** The number of consecutive publications after `number` that are also announced. */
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
  /** The payload to send; `undefined` if the graft only makes the link eager. */
  readonly wanted: PublicationId | undefined;
  /** The tree in which the link becomes eager. An empty name means all trees. */
  readonly tree: string;
}

export interface Prune extends Message {
  readonly type: "prune";
  /** The tree in which the link becomes lazy. An empty name means all trees. */
  readonly tree: string;
}

interface Checkpoint extends Message {
  readonly type: "checkpoint";
  readonly ticket: number;
  /** How long the receiver should wait for further bytes, or 0 if no payloads are queued. */
  readonly pauseMs: number;
}

interface Ack extends Message {
  readonly type: "ack";
  readonly ticket: number;
}

/** `payload` holds the bytes from `offset` on. */
export interface Piece extends Omit<Gossip, "type"> {
  readonly type: "piece";
  readonly offset: number;
  readonly totalBytes: number;
}

export type PlumtreeMessage = Gossip | Batch | Announce | Graft | Prune | Checkpoint | Ack | Piece;

const ANNOUNCEMENT = record<Announcement>(
  {
    ...PUBLICATION_ID_FIELDS,
    hops: uint16(),
    tree: TREE,
    isLate: bool(),
    askAfterMs: uint32(),
    more: int(0, MAX_ANNOUNCED_RANGE),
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
  channelMessage<Checkpoint>(PLUMTREE_CHANNEL, 6, "checkpoint", {
    ticket: int(0),
    pauseMs: uint16(),
  }),
  channelMessage<Ack>(PLUMTREE_CHANNEL, 7, "ack", { ticket: int(0) }),
  channelMessage<Piece>(PLUMTREE_CHANNEL, 8, "piece", {
    offset: uint32(),
    totalBytes: uint32(),
    ...GOSSIP_FIELDS,
  }),
];

/** Builds the message that carries a publication. */
export function gossipOf(
  publication: Publication & Stamped,
  hops: number,
  tree: string,
  askAfterMs: number,
  ageMs: number | undefined,
): Gossip {
  const { topic, origin, epoch, number, payload, stamp } = publication;
  return {
    type: "gossip",
    origin,
    epoch,
    number,
    topic,
    hops,
    payload,
    tree,
    askAfterMs,
    ageMs,
    stamp,
  };
}

/** Splits a batch into one message for each publication. */
export function singlesOf(batch: Batch): Gossip[] {
  const { origin, epoch, number, topic, hops, tree, askAfterMs, stamp } = batch;
  return batch.payloads.map((payload, i) => {
    const publication = { origin, epoch, number: number + i, topic, payload, stamp };
    return gossipOf(publication, hops, tree, askAfterMs, undefined);
  });
}

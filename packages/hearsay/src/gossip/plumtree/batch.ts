/**
 * The message that carries the payloads of a burst. Its decoder is written by hand, for speed.
 *
 * A test compares it with the generic one for the same fields.
 * @module
 */
import { bytes, list, text, uint16, uint32 } from "../../core/codec/index.ts";
import type { FastBody, Field, Reader, RecordTable, Writer } from "../../core/codec/index.ts";
import type { Message } from "../../core/kernel/index.ts";
import {
  MAX_PAYLOAD_BYTES,
  MAX_TOPIC_BYTES,
  PAYLOADS,
  PUBLICATION_ID_FIELDS,
  STAMP,
} from "../broadcast/publication.ts";
import type { PublicationId, Stamped } from "../broadcast/publication.ts";
import { TREE } from "./gossip.ts";

/**
 * Publications in a message of Plumtree. A message with more is invalid (`tooMany`). The limit is
 * far above the `MAX_BURST` that this version sends.
 */
const MAX_BATCHED = 1024;

/** Publications of one origin on one topic, with consecutive numbers and the same stamp. */
export interface Batch extends Message, PublicationId, Stamped {
  readonly type: "batch";
  readonly topic: string;
  /** This field and the next two are as in `Gossip`. */
  readonly hops: number;
  readonly tree: string;
  readonly askAfterMs: number;
  readonly payloads: readonly (Uint8Array | undefined)[];
}

/** The table that `batchBody` writes out. */
export const BATCH_FIELDS: RecordTable<Batch> = {
  ...PUBLICATION_ID_FIELDS,
  topic: text(MAX_TOPIC_BYTES),
  hops: uint16(),
  tree: TREE,
  askAfterMs: uint32(),
  payloads: list(bytes(MAX_PAYLOAD_BYTES, PAYLOADS), MAX_BATCHED),
  stamp: STAMP,
};

/** msgpack's headers of arrays. The ninth field is the stamp. */
const ARRAY_OF_8 = 0x98;
const ARRAY_OF_9 = 0x99;

/** @param table the generic decoder, for another number of fields */
export function batchBody(fields: RecordTable<Batch>, table: Field<Batch>): FastBody<Batch> {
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

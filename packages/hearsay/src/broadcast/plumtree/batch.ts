/**
 * The message that carries the payloads of a burst, its body written out by hand, as that of a single one.
 *
 * The table of its fields says the same; a test compares both.
 * @module
 */
import { bytes, list, text, uint16, uint32 } from "../../codec/index.ts";
import type { FastBody, Field, Reader, RecordTable, Writer } from "../../codec/index.ts";
import type { Message } from "../../kernel/index.ts";
import {
  MAX_PAYLOAD_BYTES,
  MAX_TOPIC_BYTES,
  PAYLOADS,
  PUBLICATION_ID_FIELDS,
} from "../publication.ts";
import type { PublicationId } from "../publication.ts";
import { TREE } from "./gossip.ts";

/** Publications in a message of Plumtree. A message with more is invalid (`tooMany`). */
const MAX_BATCHED = 1024;

/** Publications of one origin on one topic, with numbers that follow each other. */
export interface Batch extends Message, PublicationId {
  readonly type: "batch";
  readonly topic: string;
  /** As in the message of one, and so are the next two. */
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
};

/** msgpack's header of an array of eight. */
const EIGHT = 0x98;

/** @param table reads what has fewer or more fields: from nodes of other versions */
export function batchBody(fields: RecordTable<Batch>, table: Field<Batch>): FastBody<Batch> {
  const { origin, epoch, number, topic, hops, tree, askAfterMs, payloads } = fields;
  return {
    read(reader: Reader): Batch {
      if (reader.left === 0 || reader.bytes[reader.at] !== EIGHT) return table.read(reader);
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
      };
    },
    write: (writer: Writer, batch: Batch) => table.write(writer, batch),
    sizeOf: (batch: Batch) => table.sizeOf(batch),
  };
}

/**
 * The message that carries a payload. Its codec is written by hand, because it dominates the cost
 * of a busy topic.
 *
 * A test compares it with the generic one for the same fields.
 * @module
 */
import { optional, text, uint32 } from "../../core/codec/index.ts";
import type { FastBody, Field, Reader, RecordTable, Writer } from "../../core/codec/index.ts";
import { MAX_NAME_BYTES } from "../../core/kernel/index.ts";
import type { Message } from "../../core/kernel/index.ts";
import { PUBLICATION_FIELDS, STAMP } from "../broadcast/publication.ts";
import type { Publication, Stamped } from "../broadcast/publication.ts";

export interface Gossip extends Message, Publication, Stamped {
  readonly type: "gossip";
  /** Links that it has crossed when it arrives; the paper's round. */
  readonly hops: number;
  /** The publisher whose tree it uses; empty for its origin's. */
  readonly tree: string;
  /** How long a node to which it is announced waits for it, ms; 0 for the node's own option. */
  readonly askAfterMs: number;
  /** Its approximate age, if it answers a graft. */
  readonly ageMs: number | undefined;
}

/** The name of the node whose tree is meant. */
export const TREE: Field<string> = text(MAX_NAME_BYTES);

/** The table that `gossipBody` writes out. */
export const GOSSIP_FIELDS: RecordTable<Gossip> = {
  ...PUBLICATION_FIELDS,
  tree: TREE,
  askAfterMs: uint32(),
  ageMs: optional(uint32()),
  stamp: STAMP,
};

/** msgpack's headers of arrays. The tenth field is the stamp. */
const ARRAY_OF_9 = 0x99;
const ARRAY_OF_10 = 0x9a;

/** @param table the generic decoder, for another number of fields */
export function gossipBody(fields: RecordTable<Gossip>, table: Field<Gossip>): FastBody<Gossip> {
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

/**
 * Repair on the wire: beside the messages of the machine that is repaired, under its letter.
 *
 *     08 letter e0 [asks, complete, [[origin, epoch, floor, [first, last, …]], …], new]       digest
 *     08 letter e1 [more, [[origin, epoch, number, topic, hops, payload, age or nil], …]]     delta
 *
 * A digest is answered with what its sender lacks, and, if it asks and we lack something too, with our own. `peers-of-c5a98ea.ts` says what nodes of that version read.
 * @module
 */
import { bool, channelMessage, int, list, optional, record, uint32 } from "../../codec/index.ts";
import type { WireMessage } from "../../codec/index.ts";
import type { Channel, Message } from "../../kernel/index.ts";
import { PUBLICATION_FIELDS, PUBLICATION_ID_FIELDS } from "../publication.ts";
import type { Publication } from "../publication.ts";
import { MAX_RUNS } from "./recent-log.ts";
import type { LogDigest, OriginDigest } from "./recent-log.ts";

/**
 * Origins in one digest, and publications in one delta. Others go in another message. A message
 * with more is invalid (`tooMany`).
 */
export const MAX_DIGESTED = 256;

export interface RepairDigest extends Message, LogDigest {
  readonly type: "digest";
  readonly asks: boolean;
  /**
   * Whether its sender has just become a neighbour: new publications are sent at once, on the link.
   */
  readonly isNew: boolean;
}

/** A publication that one node hands to another. */
export interface Handed extends Publication {
  readonly hops: number;
  /** How long ago it was published, about. */
  readonly ageMs: number | undefined;
}

export interface RepairDelta extends Message {
  readonly type: "delta";
  /** Whether there is more than this. */
  readonly more: boolean;
  readonly publications: readonly Handed[];
}

export type RepairMessage = RepairDigest | RepairDelta;

const KINDS = { digest: 0xe0, delta: 0xe1 };
const HANDED = record<Handed>({ ...PUBLICATION_FIELDS, ageMs: optional(uint32()) });
const ORIGIN = record<OriginDigest>({
  origin: PUBLICATION_ID_FIELDS.origin,
  epoch: PUBLICATION_ID_FIELDS.epoch,
  floor: uint32(),
  ranges: list(int(0, 0xffff_ffff), 2 * MAX_RUNS),
});

export interface RepairWire {
  readonly digest: WireMessage<RepairDigest>;
  readonly delta: WireMessage<RepairDelta>;
}

export function repairWire(channel: Channel): RepairWire {
  return {
    digest: channelMessage<RepairDigest>(channel, KINDS.digest, "digest", {
      asks: bool(),
      complete: bool(),
      origins: list(ORIGIN, MAX_DIGESTED),
      isNew: bool(),
    }),
    delta: channelMessage<RepairDelta>(channel, KINDS.delta, "delta", {
      more: bool(),
      publications: list(HANDED, MAX_DIGESTED),
    }),
  };
}

/** Bytes of a publication in a delta. */
export function handedSize(handed: Handed): number {
  return HANDED.sizeOf(handed);
}

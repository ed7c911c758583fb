/**
 * The wire format of repair. Its messages share the channel of the wrapped protocol.
 *
 *     08 id e0 [asks, complete, [[origin, epoch, floor, [first, last, …]], …], new]       digest
 *     08 id e1 [more, [[origin, epoch, number, topic, hops, payload, age or nil], …]]     delta
 *
 * The receiver of a digest answers with the publications that the sender lacks. If `asks` is set
 * and the receiver lacks publications too, it also sends its own digest.
 * @module
 */
import {
  bool,
  channelMessage,
  int,
  list,
  optional,
  record,
  uint32,
} from "../../core/codec/index.ts";
import type { WireMessage } from "../../core/codec/index.ts";
import type { Channel, Message } from "../../core/kernel/index.ts";
import { PUBLICATION_FIELDS, PUBLICATION_ID_FIELDS } from "../broadcast/publication.ts";
import type { Publication } from "../broadcast/publication.ts";
import { MAX_RUNS } from "./recent-log.ts";
import type { LogDigest, OriginDigest } from "./recent-log.ts";

/**
 * The number of origins in one digest, and of publications in one delta. Further items go into
 * another message. A message with more items is invalid (`tooMany`). The limit bounds the work for
 * one message.
 */
export const MAX_DIGESTED = 256;

export interface RepairDigest extends Message, LogDigest {
  readonly type: "digest";
  readonly asks: boolean;
  /**
   * Whether the sender has just become a neighbour. If so, the receiver immediately sends its
   * recent publications on the link.
   */
  readonly isNew: boolean;
}

/** A publication in a delta. */
export interface RepairedPublication extends Publication {
  /** The number of links that the publication had crossed when it reached the sender. */
  readonly hops: number;
  /** The approximate age of the publication. */
  readonly ageMs: number | undefined;
}

export interface RepairDelta extends Message {
  readonly type: "delta";
  /** Whether the receiver lacks further publications that did not fit. */
  readonly more: boolean;
  readonly publications: readonly RepairedPublication[];
}

export type RepairMessage = RepairDigest | RepairDelta;

const KINDS = { digest: 0xe0, delta: 0xe1 };
const REPAIRED = record<RepairedPublication>({ ...PUBLICATION_FIELDS, ageMs: optional(uint32()) });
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
      publications: list(REPAIRED, MAX_DIGESTED),
    }),
  };
}

/** Returns the size of a publication in a delta, in bytes. */
export function repairedSize(repaired: RepairedPublication): number {
  return REPAIRED.sizeOf(repaired);
}

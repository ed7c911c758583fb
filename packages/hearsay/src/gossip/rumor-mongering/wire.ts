/**
 * The messages of rumor mongering, which are sent in datagrams.
 *
 *     08 72 01 [asks, [[origin, epoch, number, topic, hops, payload, counter, trace?, stamp?, age?], …]]     rumors
 *     08 72 02 [[[origin, epoch, number, verdict], …]]     feedback: needed 0 · needless 1 · excused 2
 *     08 72 03 []     call      asks for permission to send rumors, if there is a connection limit
 *     08 72 04 []     accept
 *     08 72 05 []     refuse
 *
 * With `asks`, the receiver replies with its own rumors. A push has only rumors, a pull has only
 * `asks`, and push-pull has both.
 * @module
 */
import {
  bool,
  channelMessage,
  int,
  list,
  optional,
  record,
  traceField,
  uint32,
} from "../../core/codec/index.ts";
import type { Field, WireMessage, Traced } from "../../core/codec/index.ts";
import { registeredChannel } from "../../core/kernel/index.ts";
import type { Channel, Message, MessageType } from "../../core/kernel/index.ts";
import {
  MAX_HOPS,
  PUBLICATION_FIELDS,
  PUBLICATION_ID_FIELDS,
  STAMP,
} from "../broadcast/publication.ts";
import type { Publication, PublicationId, Stamped } from "../broadcast/publication.ts";

export const RUMOR_CHANNEL: Channel = registeredChannel("rumor");

/**
 * Rumors in one packet, and answers to them. Further rumors are sent in a later cycle. A packet
 * with more is invalid (`tooMany`). A packet of the default size holds fewer rumors.
 */
export const MAX_RUMORS = 128;

export interface Rumor extends Publication, Traced, Stamped {
  /** The number of hops that the rumor has travelled when it arrives. */
  readonly hops: number;
  /** The sender's count of needless contacts for this rumor. */
  readonly counter: number;
  /** The time since its publication, without the time in transit. Only a stamped rumor has it. */
  readonly ageMs?: number | undefined;
}

export interface Rumors extends Message {
  readonly type: "rumors";
  /** Whether the receiver must reply with its own rumors. */
  readonly asks: boolean;
  readonly rumors: readonly Rumor[];
}

export const VERDICT = { needed: 0, needless: 1, excused: 2 } as const;

export interface Verdict extends PublicationId {
  /**
   * One of `VERDICT`. With `excused`, the contact was needless, but only the receiver counts it.
   */
  readonly verdict: number;
}

export interface Feedback extends Message {
  readonly type: "feedback";
  readonly verdicts: readonly Verdict[];
}

export interface Call extends Message {
  readonly type: "call" | "accept" | "refuse";
}

/** A message of rumor mongering. */
export type RumorMessage = Rumors | Feedback | Call;

/**
 * The upper bound of a rumor's counter, and of the option `k`. The limit is far above any useful
 * `k`.
 */
const MAX_COUNTED = 1_000_000;
const COUNTER = int(0, MAX_COUNTED);
const RUMOR = record<Rumor>(
  {
    ...PUBLICATION_FIELDS,
    counter: COUNTER,
    trace: traceField(),
    stamp: STAMP,
    ageMs: optional(uint32()),
  },
  3,
);
const VERDICTS: Field<readonly Verdict[]> = list(
  record<Verdict>({ ...PUBLICATION_ID_FIELDS, verdict: int(0, 2) }),
  MAX_RUMORS,
);

export const RUMORS: WireMessage<Rumors> = channelMessage<Rumors>(RUMOR_CHANNEL, 1, "rumors", {
  asks: bool(),
  rumors: list(RUMOR, MAX_RUMORS),
});

export const RUMOR_MESSAGES: readonly MessageType<RumorMessage>[] = [
  RUMORS,
  channelMessage<Feedback>(RUMOR_CHANNEL, 2, "feedback", { verdicts: VERDICTS }),
  channelMessage<Call>(RUMOR_CHANNEL, 3, "call", {}),
  channelMessage<Call>(RUMOR_CHANNEL, 4, "accept", {}),
  channelMessage<Call>(RUMOR_CHANNEL, 5, "refuse", {}),
];

/** The size of a `rumors` message without rumors, with room for the length of the list. */
export const PACKET_OVERHEAD: number =
  RUMORS.sizeOf({ type: "rumors", asks: false, rumors: [] }) + 4;

/** Bytes that a rumor takes in a packet, with the largest hops, counter and age. */
export function rumorSize(rumor: Rumor): number {
  const ageMs = rumor.stamp === undefined ? undefined : 0xffff_ffff;
  return RUMOR.sizeOf({ ...rumor, hops: MAX_HOPS, counter: MAX_COUNTED, ageMs });
}

/**
 * The messages of rumor mongering, which are sent in datagrams.
 *
 *     rumors     08 72 01 [asks, [rumor, …]]
 *     feedback   08 72 02 [[[origin, epoch, number, verdict], …]]
 *     call       08 72 03 []     asks for permission to send rumors, under a connection limit
 *     accept     08 72 04 []
 *     refuse     08 72 05 []
 *
 *     rumor      [origin, epoch, number, topic, hops, payload, counter, trace?, stamp?, age?]
 *     verdict    0 needed · 1 needless · 2 excused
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
 * The number of rumors in one packet, and of verdicts in the feedback on them. Further rumors are
 * sent in a later cycle. A packet with more items is invalid (`tooMany`). A packet of the default
 * size is full before it reaches this limit.
 */
export const MAX_RUMORS = 128;

export interface Rumor extends Publication, Traced, Stamped {
  /** The number of hops that the rumor has travelled when it arrives. */
  readonly hops: number;
  /** The sender's count of unnecessary contacts for this rumor. */
  readonly counter: number;
  /**
   * The time since the rumor was published, excluding time in transit. It is set only if the rumor
   * has a stamp.
   */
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
   * A value of `VERDICT`. With `excused`, the contact was unnecessary, but only the receiver of the
   * rumor counts it.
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

/** The size of a `rumors` message without rumors, plus space for the length of the list. */
export const PACKET_OVERHEAD: number =
  RUMORS.sizeOf({ type: "rumors", asks: false, rumors: [] }) + 4;

/** Returns the size of a rumor in a packet, assuming the largest hop count, counter and age. */
export function rumorSize(rumor: Rumor): number {
  const ageMs = rumor.stamp === undefined ? undefined : 0xffff_ffff;
  return RUMOR.sizeOf({ ...rumor, hops: MAX_HOPS, counter: MAX_COUNTED, ageMs });
}

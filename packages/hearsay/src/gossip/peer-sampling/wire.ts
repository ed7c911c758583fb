/**
 * The messages of peer sampling: one datagram in each direction.
 *
 *     08 70 01 [number, wants, entries]   request   `entries` is the push, and `wants` the pull
 *     08 70 02 [number, entries]          reply     sent even without entries, as a sign of life
 *
 * An entry is `[name, address, age]`. The sender's own entry comes first, with age 0. The number is
 * random, so only a node that sees the request can answer it.
 * @module
 */
import {
  address,
  bool,
  channelMessage,
  list,
  record,
  text,
  uint16,
  uint32,
} from "../../core/codec/index.ts";
import type { Field } from "../../core/codec/index.ts";
import { MAX_NAME_BYTES, registeredChannel } from "../../core/kernel/index.ts";
import type { Channel, MessageType } from "../../core/kernel/index.ts";
import { contactMessages } from "../overlay/probes.ts";
import type { ContactMessage } from "../overlay/probes.ts";
import type { PeerEntry } from "../overlay/peer-entry.ts";

export const PEER_SAMPLING_CHANNEL: Channel = registeredChannel("peerSampling");

/**
 * The maximum number of entries in one message: the largest view, plus the sender. A message with
 * more entries is invalid (`tooMany`). Entries beyond `exchangeSize` are ignored
 * (`tooManyEntries`).
 */
export const MAX_EXCHANGED = 257;
/** Ages stop growing at this value, because the field on the wire has 16 bits. */
export const OLDEST = 65_535;

/** A peer, and the number of exchanges since the peer itself sent this entry. */
export interface AgedEntry extends PeerEntry {
  readonly age: number;
}

export interface SamplingRequest {
  readonly type: "sampleRequest";
  readonly number: number;
  readonly wants: boolean;
  readonly entries: readonly AgedEntry[];
}

export interface SamplingReply {
  readonly type: "sampleReply";
  readonly number: number;
  readonly entries: readonly AgedEntry[];
}

export type PeerSamplingMessage = SamplingRequest | SamplingReply | ContactMessage;

export const AGED_ENTRY: Field<AgedEntry> = record<AgedEntry>({
  name: text(MAX_NAME_BYTES),
  address: address(),
  age: uint16(),
});

export const PEER_SAMPLING_MESSAGES: readonly MessageType<PeerSamplingMessage>[] = [
  channelMessage<SamplingRequest>(PEER_SAMPLING_CHANNEL, 1, "sampleRequest", {
    number: uint32(),
    wants: bool(),
    entries: list(AGED_ENTRY, MAX_EXCHANGED),
  }),
  channelMessage<SamplingReply>(PEER_SAMPLING_CHANNEL, 2, "sampleReply", {
    number: uint32(),
    entries: list(AGED_ENTRY, MAX_EXCHANGED),
  }),
  ...contactMessages(PEER_SAMPLING_CHANNEL),
];

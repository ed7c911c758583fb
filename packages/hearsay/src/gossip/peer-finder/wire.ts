/**
 * An inquiry and its reply, which share one stream.
 *
 *     [origin, epoch, first, last, reads maps, sender, joins, run, departures, receiver, peers] ──▶
 *             ◀── [name, address, overlay, has all, time, maps, phase, run, departures]
 *
 * The first five fields and `has all` are never read. They keep the later fields at their
 * positions.
 * @module
 */
import {
  address,
  bool,
  channelMessage,
  int,
  list,
  record,
  text,
  uint32,
} from "../../core/codec/index.ts";
import { MAX_NAME_BYTES, registeredChannel } from "../../core/kernel/index.ts";
import type { Address, Channel, MessageType, StreamFailure } from "../../core/kernel/index.ts";
import type { PeerEntry } from "../overlay/index.ts";
import { PEER_ENTRY } from "../overlay/peer-entry.ts";
import type { Departure } from "./departures.ts";

/**
 * The phase that a node reports. `searched` means that the node is not ready, but is no longer
 * waiting for any listed address.
 */
export const PHASE = { ready: 0, searching: 1, searched: 2 } as const;
/**
 * The maximum number of departures in an ordinary message (`few`), and in the repeated inquiry of a
 * closing node (`most`).
 */
export const DEPARTURES = { few: 32, most: 256 } as const;
/**
 * The maximum number of peers that a closing gossip node introduces to the nodes that it notifies
 * of its departure.
 */
export const MAX_INTRODUCED = 8;

export interface Identity {
  /** The id of the sender's process, which is a hash of its origin id. */
  readonly run: number;
  readonly departures: readonly Departure[];
}

/** The peers of a closing node, which may know each other only through that node. */
export interface Introduction {
  /**
   * The name of the intended receiver. It is included because another application may have taken
   * the receiver's address.
   */
  readonly receiver: string;
  readonly peers: readonly PeerEntry[];
}

interface Inquiry extends Identity, Introduction {
  readonly type: "inquiry";
  readonly origin: string;
  readonly epoch: number;
  readonly first: number;
  readonly last: number;
  readonly readsMaps: boolean;
  readonly sender: PeerEntry;
  /** The sender's overlay, if the sender will join whichever node answers. */
  readonly joins: string;
}

export interface InquiryReply extends PeerEntry, Identity {
  readonly type: "inquiryReply";
  readonly overlay: string;
  readonly hasAll: boolean;
  /** A timestamp of the cluster clock. */
  readonly time: number;
  /** The maps that a joining node must wait for. */
  readonly maps: readonly string[];
  readonly phase: number;
}

export interface InquireCommand {
  readonly type: "inquire";
  /** A positive number that identifies the inquiry in the event `inquired`. */
  readonly id: number;
  readonly to: Address;
}

export interface Inquired {
  readonly type: "inquired";
  readonly id: number;
  readonly result: InquiryReply | StreamFailure | "memberNode";
}

// Inquiries reuse the letter of `serfMulticast`, because no channel letter is free. There is no
// conflict: that channel has no other messages, and only nodes with a member list advertise it for
// multicast.
export const INQUIRY_CHANNEL: Channel = /* @__PURE__ */ registeredChannel("serfMulticast");

const DEPARTURE = /* @__PURE__ */ record<Departure>({
  address: uint32(),
  name: uint32(),
  run: uint32(),
  ageMs: int(0),
});

export const INQUIRY: MessageType<Inquiry> = /* @__PURE__ */ channelMessage<Inquiry>(
  INQUIRY_CHANNEL,
  1,
  "inquiry",
  {
    origin: text(MAX_NAME_BYTES),
    epoch: uint32(),
    first: uint32(),
    last: uint32(),
    readsMaps: bool(),
    sender: PEER_ENTRY,
    joins: text(MAX_NAME_BYTES),
    run: uint32(),
    departures: list(DEPARTURE, DEPARTURES.most),
    receiver: text(MAX_NAME_BYTES),
    peers: list(PEER_ENTRY, MAX_INTRODUCED),
  },
);

export const REPLY: MessageType<InquiryReply> = /* @__PURE__ */ channelMessage<InquiryReply>(
  INQUIRY_CHANNEL,
  2,
  "inquiryReply",
  {
    name: text(MAX_NAME_BYTES),
    address: address(),
    overlay: text(MAX_NAME_BYTES),
    hasAll: bool(),
    time: int(0),
    maps: list(text(MAX_NAME_BYTES), 1024),
    phase: uint32(),
    run: uint32(),
    departures: list(DEPARTURE, DEPARTURES.most),
  },
);

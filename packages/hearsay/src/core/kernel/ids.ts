/**
 * The identifiers of peers, streams and channels within one node.
 * @module
 */
import type { Brand } from "./brand.ts";

/**
 * Identifies a peer of this node. It is a 31-bit integer that combines a slot of the peer table
 * with the slot's generation. A reused slot gets the next generation, so that a late answer cannot
 * reach the wrong peer.
 */
export type PeerId = Brand<number, "PeerId">;

/**
 * The maximum size, in bytes, of a node's name in UTF-8: Serf's `MaxNodeNameLength`. Longer ones
 * are invalid (`tooLarge`).
 */
export const MAX_NAME_BYTES = 128;

/**
 * Returns the node name that applications see, without the process suffix. A gossip node without
 * the option `name` is called `address#suffix` on the wire, so that a later process at the same
 * address is a different peer.
 */
export function nameWithoutProcessId(name: string): string {
  return /^([\d.]+:\d+|\[[\da-f:.]+\]:\d+)#[\da-z]{8}$/.exec(name)?.[1] ?? name;
}

/** The `PeerId` of a sender that is known only by its address. */
export const NO_PEER: PeerId = -1 as PeerId;

/**
 * Identifies one stream of one tenant. A tenant numbers the streams that it dials with positive
 * numbers, and never reuses a number. The node numbers accepted streams with negative numbers.
 */
export type ExchangeId = Brand<number, "ExchangeId">;

/** The id of the exchange with this number. */
export function exchangeId(number: number): ExchangeId {
  return number as ExchangeId;
}

/**
 * Identifies one stream of a node to its host. Dialed streams are positive, and accepted streams
 * are negative.
 */
export type StreamId = Brand<number, "StreamId">;

/** The id of the stream with this number. */
export function streamId(number: number): StreamId {
  return number as StreamId;
}

/**
 * SWIM's incarnation number: a 32-bit version of a member's state, which only the member itself
 * increases.
 */
export type Incarnation = Brand<number, "Incarnation">;

/** The incarnation with this number, such as the start time of a node in seconds since 1970. */
export function incarnation(number: number): Incarnation {
  return number as Incarnation;
}

/** A wrapping 32-bit sequence number that pairs an ack with its ping. */
export type ProbeSeq = Brand<number, "ProbeSeq">;

/**
 * A lower-case letter that identifies a tenant's messages on the wire, and announces the tenant in
 * a member's `hs` tag. Tenants that use memberlist's own message types have no channel.
 */
export type Channel = Brand<string, "Channel">;

/** A set of channels: bit 0 is `a`, bit 25 is `z`. */
export type ChannelSet = Brand<number, "ChannelSet">;

/** The channels of a node that runs no protocol of hearsay. */
export const NO_CHANNELS: ChannelSet = 0 as ChannelSet;

/**
 * The small integers that name things inside one node.
 * @module
 */
import type { Brand } from "./brand.ts";

/**
 * A peer of this node: a slot of the peer table and the slot's generation in one 31-bit integer. A
 * slot that is used again gets the next generation, so that a late answer cannot hit the wrong peer.
 */
export type PeerId = Brand<number, "PeerId">;

/**
 * Bytes of a node's name in UTF-8: Serf's `MaxNodeNameLength`. Longer ones are invalid
 * (`tooLarge`).
 */
export const MAX_NAME_BYTES = 128;

/** The `PeerId` of a sender that is known only by its address. */
export const NO_PEER: PeerId = -1 as PeerId;

/**
 * One stream of one tenant. Numbers that a tenant dials with are its own, positive and never used
 * twice; accepted streams are numbered by the composition, negative.
 */
export type ExchangeId = Brand<number, "ExchangeId">;

/** One stream of one node, as the host knows it. Dialed: positive. Accepted: negative. */
export type StreamId = Brand<number, "StreamId">;

/**
 * SWIM's incarnation number: the version of a member's claims. Only the member raises it; 32 bits.
 */
export type Incarnation = Brand<number, "Incarnation">;

/** Wrapping 32-bit number that pairs an ack with its ping. */
export type ProbeSeq = Brand<number, "ProbeSeq">;

/**
 * A channel id: a lower-case letter that marks a tenant's messages on the wire, and its capability
 * in a member's `hs` tag. Tenants with memberlist's own message types have none.
 */
export type Channel = Brand<string, "Channel">;

/** A set of channels: bit 0 is `a`, bit 25 is `z`. */
export type ChannelSet = Brand<number, "ChannelSet">;

/** The channels of a node that runs no protocol of hearsay. */
export const NO_CHANNELS: ChannelSet = 0 as ChannelSet;

/**
 * The contracts of the peer table, and of choosing random peers.
 * @module
 */
import type { Address, AddressParts } from "./address.ts";
import type { Channel, ChannelSet, PeerId } from "./ids.ts";
import type { Rng } from "./random.ts";

/**
 * The peer table: it interns a name and an address as a small integer. All tenants of a node share
 * it; in the simulator, all nodes do. Rows are reference-counted. A tenant keeps its own data about
 * peers in an array indexed by `slotOf(peer)`.
 */
export interface Peers {
  /** Finds or creates the peer with this name and address, and retains it for the caller. */
  intern(name: string, address: Address): PeerId;
  /** Keeps the row of a peer until `release`. */
  retain(peer: PeerId): void;
  /** Drops one reference. The last one frees the row, and its `PeerId` becomes invalid. */
  release(peer: PeerId): void;
  /** Whether `peer` is still valid. */
  has(peer: PeerId): boolean;
  /**
   * The latest peer interned at `address`, or `NO_PEER`: an address does not prove the sender's
   * identity.
   */
  at(address: Address): PeerId;
  /** The first peer with this name, or `NO_PEER`. A name has one peer for each of its addresses. */
  firstNamed(name: string): PeerId;
  /** The next peer with the same name, or `NO_PEER`. */
  nextNamed(peer: PeerId): PeerId;
  /** Index for a tenant's own array; reused when the row is freed. */
  slotOf(peer: PeerId): number;
  /** The name of a peer. */
  nameOf(peer: PeerId): string;
  /** The address of a peer. */
  addressOf(peer: PeerId): Address;
  /** The address in its wire form. */
  partsOf(peer: PeerId): AddressParts;
  /** The protocols that a peer runs. */
  channelsOf(peer: PeerId): ChannelSet;
  /** Whether a peer runs the protocol of this channel. */
  understands(peer: PeerId, channel: Channel): boolean;
  /** Sets the channels, from metadata or a handshake. */
  setChannels(peer: PeerId, channels: ChannelSet): void;
  /** Whether packets to this peer may have a checksum. */
  checksums(peer: PeerId): boolean;
  /** Whether packets to this peer may carry memberlist's CRC layer (its PMax is 5 or more). */
  setChecksums(peer: PeerId, understood: boolean): void;
}

/** A source of random peers: the full membership, a partial view, or a simulator's oracle. */
export interface PeerSampler {
  /** How many there are to choose from. */
  readonly size: number;
  /** Up to `count` distinct random peers, without `except`. The caller owns the array. */
  sample(count: number, except: PeerId, rng: Rng): PeerId[];
}

/**
 * The contracts of the peer table, and of choosing random peers.
 * @module
 */
import type { Address, AddressParts } from "./address.ts";
import type { Channel, ChannelSet, PeerId } from "./ids.ts";
import type { Rng } from "./random.ts";

/**
 * The peer table, which interns a name and an address as a small integer. All tenants of a node
 * share the table, and in the simulator all nodes share it. Rows are reference-counted. A tenant
 * keeps its own data about peers in an array indexed by `slotOf(peer)`.
 */
export interface Peers {
  /** Finds or creates the peer with this name and address, and retains it for the caller. */
  intern(name: string, address: Address): PeerId;
  /** Keeps the row of a peer until `release`. */
  retain(peer: PeerId): void;
  /**
   * Drops one reference. Dropping the last reference frees the row and invalidates its `PeerId`.
   */
  release(peer: PeerId): void;
  /** Whether `peer` is still valid. */
  has(peer: PeerId): boolean;
  /**
   * The latest peer interned at `address`, or `NO_PEER`. An address does not prove the identity of
   * a sender.
   */
  at(address: Address): PeerId;
  /** The first peer with this name, or `NO_PEER`. A name has one peer for each of its addresses. */
  firstNamed(name: string): PeerId;
  /** The next peer with the same name, or `NO_PEER`. */
  nextNamed(peer: PeerId): PeerId;
  /** The peer's index in a tenant's own arrays. The index is reused after the row is freed. */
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
  /**
   * The peer's release number, or `NO_RELEASE` if the peer is no hearsay node or has announced
   * nothing yet. A protocol sends a new message only if this number is high enough.
   * @internal
   */
  releaseOf(peer: PeerId): number;
  /**
   * Sets the release number, from metadata or a hello.
   * @internal
   */
  setRelease(peer: PeerId, release: number): void;
  /** Whether packets to this peer may have a checksum. */
  checksums(peer: PeerId): boolean;
  /**
   * Sets whether packets to this peer may carry memberlist's CRC layer, which needs protocol
   * version 5 or later.
   */
  setChecksums(peer: PeerId, understood: boolean): void;
}

/** A source of random peers: the full membership, a partial view, or a simulator's oracle. */
export interface PeerSampler {
  /** The number of peers to choose from. */
  readonly size: number;
  /**
   * Whether the node has no way to learn which protocols these peers run. If so, `Speakers` picks
   * any peer.
   */
  readonly hasUnknownChannels?: boolean;
  /** Returns up to `count` distinct random peers, excluding `except`. The caller owns the array. */
  sample(count: number, except: PeerId, rng: Rng): PeerId[];
}

/**
 * A view of the peer table that forwards every call. A subclass changes what the application's
 * protocols see.
 * @module
 */
import { wiring } from "../kernel/index.ts";
import type { Address, AddressParts, Channel, ChannelSet, PeerId, Peers } from "../kernel/index.ts";

export class ForwardedPeers implements Peers {
  readonly #table: Peers;

  constructor(table: Peers) {
    this.#table = table;
    wiring(this);
  }

  nameOf(peer: PeerId): string {
    return this.#table.nameOf(peer);
  }

  firstNamed(name: string): PeerId {
    return this.#table.firstNamed(name);
  }

  intern(name: string, address: Address): PeerId {
    return this.#table.intern(name, address);
  }

  retain(peer: PeerId): void {
    this.#table.retain(peer);
  }

  release(peer: PeerId): void {
    this.#table.release(peer);
  }

  has(peer: PeerId): boolean {
    return this.#table.has(peer);
  }

  at(address: Address): PeerId {
    return this.#table.at(address);
  }

  nextNamed(peer: PeerId): PeerId {
    return this.#table.nextNamed(peer);
  }

  slotOf(peer: PeerId): number {
    return this.#table.slotOf(peer);
  }

  addressOf(peer: PeerId): Address {
    return this.#table.addressOf(peer);
  }

  partsOf(peer: PeerId): AddressParts {
    return this.#table.partsOf(peer);
  }

  channelsOf(peer: PeerId): ChannelSet {
    return this.#table.channelsOf(peer);
  }

  understands(peer: PeerId, channel: Channel): boolean {
    return this.#table.understands(peer, channel);
  }

  setChannels(peer: PeerId, channels: ChannelSet): void {
    this.#table.setChannels(peer, channels);
  }

  releaseOf(peer: PeerId): number {
    return this.#table.releaseOf(peer);
  }

  setRelease(peer: PeerId, release: number): void {
    this.#table.setRelease(peer, release);
  }

  checksums(peer: PeerId): boolean {
    return this.#table.checksums(peer);
  }

  setChecksums(peer: PeerId, understood: boolean): void {
    this.#table.setChecksums(peer, understood);
  }
}

/**
 * The peer table as the application's protocols see it. A node without the option `name` is named
 * after its address, without the per-process suffix that its name has on the wire.
 * @module
 */
import { nameWithoutProcessId, NO_PEER, wiring } from "../../../core/kernel/index.ts";
import type {
  Address,
  AddressParts,
  Channel,
  ChannelSet,
  PeerId,
  Peers,
} from "../../../core/kernel/index.ts";

export class ApplicationPeers implements Peers {
  readonly #table: Peers;

  constructor(table: Peers) {
    this.#table = table;
    wiring(this);
  }

  nameOf(peer: PeerId): string {
    return nameWithoutProcessId(this.#table.nameOf(peer));
  }

  firstNamed(name: string): PeerId {
    const peer = this.#table.at(name as Address);
    return peer !== NO_PEER && this.nameOf(peer) === name ? peer : this.#table.firstNamed(name);
  }

  intern(name: string, address: Address): PeerId {
    const peer = name === address ? this.firstNamed(name) : NO_PEER;
    return this.#table.intern(peer === NO_PEER ? name : this.#table.nameOf(peer), address);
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

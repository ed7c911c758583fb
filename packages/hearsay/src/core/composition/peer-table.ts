/**
 * Names and addresses as small integers.
 *
 *     PeerId   ┌─ 11 bits ──┬──── 20 bits ────┐
 *              │ generation │      slot       │
 *              └────────────┴─────────────────┘
 *
 * A freed slot is used again with the next generation, so that a late answer with the old `PeerId`
 * finds no peer instead of a wrong one. The table may be shared: in the simulator one table serves
 * all nodes of a world.
 * @module
 */
import { addressParts, channelBit, invariant, NO_CHANNELS, NO_PEER } from "../kernel/index.ts";
import { restoreState, saveState, stateClass, wiring } from "../kernel/index.ts";
import type { Address, AddressParts, Channel, ChannelSet, PeerId, Peers } from "../kernel/index.ts";
import type { Saved } from "../kernel/index.ts";

// 20 + 11 bits keep a `PeerId` a small integer, and hold a million peers.
const SLOT_BITS = 20;
const SLOT_MASK = (1 << SLOT_BITS) - 1;
const GENERATIONS = 1 << 11;
/** Bytes of one buffer of IP addresses. 256 IPv4 addresses; one live row pins it all. */
const IPS_BYTES = 1 << 10;

/** Peers in a table at the same time: the slot has 20 bits. */
export const MAX_PEERS: number = 1 << SLOT_BITS;

class Row {
  static {
    stateClass("PeerRow", this);
  }

  readonly slot: number;
  generation = 0;
  holds = 0;
  used = false;
  /** The next row with the same name. */
  nextWithName: Row | undefined;
  /** The peer that had the same address before. */
  previousAtAddress: Row | undefined;
  name = "";
  address = "" as Address;
  channels: ChannelSet = NO_CHANNELS;
  checksums = false;

  constructor(slot: number) {
    this.slot = slot;
  }

  get id(): PeerId {
    return ((this.generation << SLOT_BITS) | this.slot) as PeerId;
  }
}

/** @internal */
export type SavedPeers = Saved;

export class PeerTable implements Peers {
  private readonly rows: Row[] = [];
  private readonly free: Row[] = [];
  /** Rows whose reference count has reached 0 since the last `sweep`. */
  private readonly released: Row[] = [];
  /** The parsed address of each slot, cached when it is first needed. */
  #parts: (AddressParts | undefined)[] = [];
  /** A shared buffer for IP addresses: a buffer for each would take fifty times their size. */
  #ips = new Uint8Array(0);
  #ipsUsed = 0;
  /** The head of each name's linked list of rows. */
  private readonly byName = new Map<string, Row>();
  private readonly byAddress = new Map<Address, Row>();

  constructor() {
    // The table may be shared, so it is saved separately from the protocols that refer to it.
    wiring(this);
  }

  /** Peers in the table. */
  get size(): number {
    return this.rows.length - this.free.length;
  }

  intern(name: string, address: Address): PeerId {
    const first = this.byName.get(name);
    let row = first;
    while (row !== undefined && row.address !== address) row = row.nextWithName;
    if (row === undefined) {
      row = this.#claimRow();
      row.used = true;
      row.name = name;
      row.address = address;
      row.nextWithName = first;
      this.byName.set(name, row);
      row.previousAtAddress = this.byAddress.get(address);
      this.byAddress.set(address, row);
    }
    row.holds++;
    return row.id;
  }

  /** Keeps the row of a peer until `release`. */
  retain(peer: PeerId): void {
    this.#row(peer).holds++;
  }

  release(peer: PeerId): void {
    const row = this.#row(peer);
    row.holds--;
    if (row.holds === 0) this.released.push(row);
  }

  /**
   * Frees unused rows. The node calls it after each input, so tenants can still read a released
   * peer until then.
   */
  sweep(): void {
    while (this.released.length > 0) {
      const row = this.released.pop() as Row;
      if (row.used && row.holds === 0) this.#recycle(row);
    }
  }

  has(peer: PeerId): boolean {
    const row = this.rows[peer & SLOT_MASK];
    return peer >= 0 && row !== undefined && row.used && row.id === peer;
  }

  at(address: Address): PeerId {
    return this.byAddress.get(address)?.id ?? NO_PEER;
  }

  firstNamed(name: string): PeerId {
    return this.byName.get(name)?.id ?? NO_PEER;
  }

  nextNamed(peer: PeerId): PeerId {
    return this.#row(peer).nextWithName?.id ?? NO_PEER;
  }

  slotOf(peer: PeerId): number {
    return peer & SLOT_MASK;
  }

  /** The name of a peer. */
  nameOf(peer: PeerId): string {
    return this.#row(peer).name;
  }

  /** The address of a peer. */
  addressOf(peer: PeerId): Address {
    return this.#row(peer).address;
  }

  partsOf(peer: PeerId): AddressParts {
    const row = this.#row(peer);
    return (this.#parts[row.slot] ??= this.#packed(addressParts(row.address)));
  }

  /** The protocols that a peer runs. */
  channelsOf(peer: PeerId): ChannelSet {
    return this.#row(peer).channels;
  }

  /** Whether a peer runs the protocol of this channel. */
  understands(peer: PeerId, channel: Channel): boolean {
    return (this.#row(peer).channels & channelBit(channel)) !== 0;
  }

  setChannels(peer: PeerId, channels: ChannelSet): void {
    this.#row(peer).channels = channels;
  }

  /** Whether packets to this peer may have a checksum. */
  checksums(peer: PeerId): boolean {
    return this.#row(peer).checksums;
  }

  setChecksums(peer: PeerId, understood: boolean): void {
    this.#row(peer).checksums = understood;
  }

  /** The state as plain data. */
  save(): SavedPeers {
    return saveState(this);
  }

  /** Replaces the contents with a saved state. */
  restore(saved: SavedPeers): void {
    restoreState(this, saved);
    this.#parts = this.rows.map(() => undefined);
  }

  #recycle(row: Row): void {
    this.#dropName(row);
    this.#dropAddress(row);
    row.generation = (row.generation + 1) % GENERATIONS;
    this.#parts[row.slot] = undefined;
    row.channels = NO_CHANNELS;
    row.checksums = false;
    row.used = false;
    this.free.push(row);
  }

  /**
   * Gives the address back to the previous peer, so that a briefly interned peer does not hide it.
   */
  #dropAddress(row: Row): void {
    const latest = this.byAddress.get(row.address);
    if (latest !== row) {
      let after = latest;
      while (after !== undefined && after.previousAtAddress !== row)
        after = after.previousAtAddress;
      if (after !== undefined) after.previousAtAddress = row.previousAtAddress;
    } else if (row.previousAtAddress === undefined) this.byAddress.delete(row.address);
    else this.byAddress.set(row.address, row.previousAtAddress);
    row.previousAtAddress = undefined;
  }

  #dropName(row: Row): void {
    const first = this.byName.get(row.name);
    if (first !== row) {
      let before = first;
      while (before !== undefined && before.nextWithName !== row) before = before.nextWithName;
      if (before !== undefined) before.nextWithName = row.nextWithName;
    } else if (row.nextWithName === undefined) this.byName.delete(row.name);
    else this.byName.set(row.name, row.nextWithName);
    row.nextWithName = undefined;
  }

  #packed({ ip, port }: AddressParts): AddressParts {
    if (this.#ipsUsed + ip.length > this.#ips.length) {
      this.#ips = new Uint8Array(IPS_BYTES);
      this.#ipsUsed = 0;
    }
    const packed = this.#ips.subarray(this.#ipsUsed, this.#ipsUsed + ip.length);
    packed.set(ip);
    this.#ipsUsed += ip.length;
    return { ip: packed, port };
  }

  #claimRow(): Row {
    const reused = this.free.pop();
    if (reused !== undefined) return reused;
    invariant(this.rows.length < MAX_PEERS, `more than ${MAX_PEERS} peers in one table`);
    const row = new Row(this.rows.length);
    this.rows.push(row);
    this.#parts.push(undefined);
    return row;
  }

  #row(peer: PeerId): Row {
    if (!this.has(peer)) invariant(false, `peer ${peer} was released`);
    return this.rows[peer & SLOT_MASK] as Row;
  }
}

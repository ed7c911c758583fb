/**
 * The peer table maps each pair of name and address to a small integer, the `PeerId`.
 *
 *     PeerId   ┌─ 11 bits ──┬──── 20 bits ────┐
 *              │ generation │      slot       │
 *              └────────────┴─────────────────┘
 *
 * A freed slot is reused with the next generation, so that a late response with the old `PeerId`
 * finds no peer instead of the wrong peer. The table may be shared: in the simulator, one table
 * serves all nodes of a world.
 * @module
 */
import { addressParts, channelBit, invariant, NO_CHANNELS, NO_PEER } from "../kernel/index.ts";
import { HearsayError, NO_RELEASE, restoreState, saveState, wiring } from "../kernel/index.ts";
import type { Address, AddressParts, Channel, ChannelSet, PeerId, Peers } from "../kernel/index.ts";
import type { Saved } from "../kernel/index.ts";

// With 20 + 11 bits, a `PeerId` remains a small integer, and the table can hold a million peers.
const SLOT_BITS = 20;
const SLOT_MASK = (1 << SLOT_BITS) - 1;
const GENERATIONS = 1 << 11;

/** The maximum number of peers in a table at the same time: the slot has 20 bits. */
export const MAX_PEERS: number = 1 << SLOT_BITS;

// The columns of a row are stored next to each other in one typed array, which takes a quarter of
// the memory that objects would need.
/**
 * The row's `PeerId`. A free row stores the bitwise complement of the `PeerId` that it will get
 * next.
 */
const ID = 0;
const HOLDS = 1;
/** The next peer with the same name. */
const NEXT_WITH_NAME = 2;
/** The peer that had the same address before. */
const PREVIOUS_AT_ADDRESS = 3;
const CHANNELS = 4;
const CHECKSUMS = 5;
const RELEASE = 6;
const COLUMNS = 7;

/** When the table grows, it gains a quarter of its size plus this number of rows. */
const SPARE_ROWS = 8;

export type SavedPeers = Saved;

export class PeerTable implements Peers {
  private numbers = new Int32Array(0);
  /** The names of the peers, indexed by slot. */
  private readonly names: string[] = [];
  private readonly addresses: Address[] = [];
  private readonly freeSlots: number[] = [];
  /** Peers whose reference count has reached 0 since the last `sweep`. */
  private readonly released: PeerId[] = [];
  /**
   * The heads of the linked lists of peers that share a name, and of peers that share an address.
   */
  private readonly byName = new Map<string, PeerId>();
  private readonly byAddress = new Map<Address, PeerId>();

  constructor() {
    // The table may be shared, so it is saved separately from the protocols that refer to it.
    wiring(this);
  }

  /** The number of peers in the table. */
  get size(): number {
    return this.names.length - this.freeSlots.length;
  }

  intern(name: string, address: Address): PeerId {
    let peer = this.firstNamed(name);
    while (peer !== NO_PEER && this.addressOf(peer) !== address) peer = this.nextNamed(peer);
    if (peer === NO_PEER) {
      peer = this.#claimRow();
      this.names[peer & SLOT_MASK] = name;
      this.addresses[peer & SLOT_MASK] = address;
      this.#set(peer, NEXT_WITH_NAME, this.firstNamed(name));
      this.byName.set(name, peer);
      this.#set(peer, PREVIOUS_AT_ADDRESS, this.at(address));
      this.byAddress.set(address, peer);
    }
    this.retain(peer);
    return peer;
  }

  /** Keeps the row of a peer until `release`. */
  retain(peer: PeerId): void {
    this.#set(peer, HOLDS, this.#get(peer, HOLDS) + 1);
  }

  release(peer: PeerId): void {
    const holds = this.#get(peer, HOLDS) - 1;
    this.#set(peer, HOLDS, holds);
    if (holds === 0) this.released.push(peer);
  }

  /**
   * Frees unused rows. The node calls it after each input, so tenants can still read a released
   * peer until then.
   */
  sweep(): void {
    while (this.released.length > 0) {
      const peer = this.released.pop() as PeerId;
      if (this.has(peer) && this.#get(peer, HOLDS) === 0) this.#recycle(peer);
    }
  }

  has(peer: PeerId): boolean {
    return peer >= 0 && this.numbers[(peer & SLOT_MASK) * COLUMNS + ID] === peer;
  }

  at(address: Address): PeerId {
    return this.byAddress.get(address) ?? NO_PEER;
  }

  firstNamed(name: string): PeerId {
    return this.byName.get(name) ?? NO_PEER;
  }

  nextNamed(peer: PeerId): PeerId {
    return this.#get(peer, NEXT_WITH_NAME) as PeerId;
  }

  slotOf(peer: PeerId): number {
    return peer & SLOT_MASK;
  }

  /** The name of a peer. */
  nameOf(peer: PeerId): string {
    return this.names[this.#usedSlot(peer)] as string;
  }

  /** The address of a peer. */
  addressOf(peer: PeerId): Address {
    return this.addresses[this.#usedSlot(peer)] as Address;
  }

  partsOf(peer: PeerId): AddressParts {
    return addressParts(this.addressOf(peer));
  }

  /** The protocols that a peer runs. */
  channelsOf(peer: PeerId): ChannelSet {
    return this.#get(peer, CHANNELS) as ChannelSet;
  }

  /** Whether a peer runs the protocol of this channel. */
  understands(peer: PeerId, channel: Channel): boolean {
    return (this.#get(peer, CHANNELS) & channelBit(channel)) !== 0;
  }

  setChannels(peer: PeerId, channels: ChannelSet): void {
    this.#set(peer, CHANNELS, channels);
  }

  /** @internal */
  releaseOf(peer: PeerId): number {
    return this.#get(peer, RELEASE);
  }

  /** @internal */
  setRelease(peer: PeerId, release: number): void {
    this.#set(peer, RELEASE, release);
  }

  /** Whether packets to this peer may have a checksum. */
  checksums(peer: PeerId): boolean {
    return this.#get(peer, CHECKSUMS) !== 0;
  }

  setChecksums(peer: PeerId, understood: boolean): void {
    this.#set(peer, CHECKSUMS, Number(understood));
  }

  /** Returns the state as plain data. */
  save(): SavedPeers {
    return saveState(this);
  }

  /** Replaces the contents with a saved state. */
  restore(saved: SavedPeers): void {
    restoreState(this, saved);
    if (!(this.numbers instanceof Int32Array)) {
      throw new HearsayError("ERR_STATE", "cannot restore the saved state: it is not a peer table");
    }
  }

  #recycle(peer: PeerId): void {
    this.#unlink(peer, this.byName, this.nameOf(peer), NEXT_WITH_NAME);
    // The previous peer gets the address back, so that a briefly interned peer does not hide it.
    this.#unlink(peer, this.byAddress, this.addressOf(peer), PREVIOUS_AT_ADDRESS);
    this.setChannels(peer, NO_CHANNELS);
    this.setRelease(peer, NO_RELEASE);
    this.setChecksums(peer, false);
    const slot = peer & SLOT_MASK;
    const generation = ((peer >> SLOT_BITS) + 1) % GENERATIONS;
    this.#set(peer, ID, ~((generation << SLOT_BITS) | slot));
    this.freeSlots.push(slot);
  }

  /**
   * Removes a peer from the list that begins at `heads.get(key)` and is linked through `column`.
   */
  #unlink<Key>(peer: PeerId, heads: Map<Key, PeerId>, key: Key, column: number): void {
    const next = this.#get(peer, column) as PeerId;
    let before = heads.get(key) as PeerId;
    if (before !== peer) {
      while (this.#get(before, column) !== peer) before = this.#get(before, column) as PeerId;
      this.#set(before, column, next);
    } else if (next === NO_PEER) heads.delete(key);
    else heads.set(key, next);
  }

  #claimRow(): PeerId {
    const slot = this.freeSlots.pop() ?? this.names.length;
    invariant(slot < MAX_PEERS, `more than ${MAX_PEERS} peers in one table`);
    if (slot * COLUMNS === this.numbers.length) {
      const rows = slot + (slot >> 2) + SPARE_ROWS;
      const grown = new Int32Array(rows * COLUMNS);
      grown.set(this.numbers);
      for (let row = slot; row < rows; row++) grown[row * COLUMNS + ID] = ~row;
      this.numbers = grown;
    }
    const peer = ~(this.numbers[slot * COLUMNS + ID] as number);
    this.numbers[slot * COLUMNS + ID] = peer;
    return peer as PeerId;
  }

  #get(peer: PeerId, column: number): number {
    return this.numbers[this.#usedSlot(peer) * COLUMNS + column] as number;
  }

  #set(peer: PeerId, column: number, value: number): void {
    this.numbers[this.#usedSlot(peer) * COLUMNS + column] = value;
  }

  #usedSlot(peer: PeerId): number {
    if (!this.has(peer)) invariant(false, `peer ${peer} was released`);
    return peer & SLOT_MASK;
  }
}

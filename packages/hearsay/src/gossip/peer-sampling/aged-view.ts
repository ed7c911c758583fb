/**
 * The view of peer sampling, in which each entry has an age.
 *
 *     arrange   shuffles the view, and moves the H oldest entries to the end
 *     entries   takes the entries to send from the front
 *     merge     adds the received entries, then removes the surplus: H oldest, S sent, then random
 *
 * The view keeps only the youngest entry for each address, so that a peer cannot fill the view with
 * invented names.
 * @see Jelasity et al. 2007, section 2.2
 * @module
 */
import type { Address, PeerId, Peers, PeerSampler, Rng } from "../../core/kernel/index.ts";
import { sampleOf } from "../overlay/view.ts";
import type { PeerEntry } from "../overlay/peer-entry.ts";
import { OLDEST } from "./wire.ts";
import type { AgedEntry } from "./wire.ts";

/** The options that decide which surplus entries a view removes. */
export interface ViewSelection {
  readonly viewSize: number;
  /** H: the number of oldest entries that are removed first. */
  readonly healing: number;
  /** S: the number of sent entries that are removed next. */
  readonly swapping: number;
  readonly maxAge: number;
}

export class AgedView implements PeerSampler {
  readonly #selection: ViewSelection;
  readonly #peers: Peers;
  readonly members: PeerId[] = [];
  /** The age of the member at the same index. */
  private readonly ages: number[] = [];

  constructor(selection: ViewSelection, peers: Peers) {
    this.#selection = selection;
    this.#peers = peers;
  }

  get size(): number {
    return this.members.length;
  }

  get isFull(): boolean {
    return this.members.length >= this.#selection.viewSize;
  }

  /** The age of an entry of the view, in exchanges. */
  ageOf(peer: PeerId): number {
    return this.ages[this.members.indexOf(peer)] as number;
  }

  sample(count: number, except: PeerId, rng: Rng): PeerId[] {
    return sampleOf(this.members, count, except, rng);
  }

  /** A random member. The view must not be empty. */
  any(rng: Rng): PeerId {
    return this.members[rng.below(this.members.length)] as PeerId;
  }

  /** The oldest member. The view must not be empty. */
  oldest(): PeerId {
    return this.members[this.#oldestBefore(this.members.length)] as PeerId;
  }

  /** Ages all entries by one exchange, and removes those beyond `maxAge`. */
  increaseAge(): void {
    const ages = this.ages;
    for (let i = ages.length - 1; i >= 0; i--) {
      if ((ages[i] as number) < OLDEST) ages[i] = (ages[i] as number) + 1;
      if ((ages[i] as number) > this.#selection.maxAge) this.#deleteAt(i);
    }
  }

  /** Adds a peer whose address is not in the view yet. The view must not be full. */
  add(peer: PeerId, age: number): void {
    this.#peers.retain(peer);
    this.members.push(peer);
    this.ages.push(age);
  }

  delete(peer: PeerId): void {
    const place = this.members.indexOf(peer);
    if (place >= 0) this.#deleteAt(place);
  }

  hasAddress(address: Address): boolean {
    return this.#placeOf(address) >= 0;
  }

  /** Shuffles the members, and moves the H oldest to the end, where they are sent last. */
  arrange(rng: Rng): void {
    const members = this.members;
    for (let i = members.length - 1; i > 0; i--) this.#swap(i, rng.below(i + 1));
    const front = Math.max(members.length - this.#selection.healing, 0);
    for (let end = members.length; end > front; end--) this.#swap(this.#oldestBefore(end), end - 1);
  }

  /** Up to `count` entries from the front, in their wire form. */
  entries(count: number): AgedEntry[] {
    const entries: AgedEntry[] = [];
    for (let i = 0; i < Math.min(count, this.size); i++) {
      const peer = this.members[i] as PeerId;
      const name = this.#peers.nameOf(peer);
      const address = this.#peers.addressOf(peer);
      entries.push({ name, address, age: this.ages[i] as number });
    }
    return entries;
  }

  /**
   * Merges the entries that were received in exchange for `sent`. Entries with this node's name or
   * address are ignored.
   * @returns the number of entries that repeat an address of the same message
   */
  merge(entries: readonly AgedEntry[], self: PeerEntry, sent: readonly PeerId[], rng: Rng): number {
    const known = this.size;
    let repeated = 0;
    let givenAway = sent;
    for (const { name, address, age } of entries) {
      if (name === self.name || address === self.address) continue;
      const place = this.#placeOf(address);
      if (place < 0) {
        this.members.push(this.#peers.intern(name, address));
        this.ages.push(age);
      } else if (place >= known) repeated++;
      else if (age < (this.ages[place] as number)) {
        const fresh = this.#peers.intern(name, address);
        const stale = this.members[place] as PeerId;
        this.members[place] = fresh;
        this.ages[place] = age;
        this.#peers.release(stale);
        givenAway = givenAway.filter((peer) => peer !== stale);
      }
    }
    this.#select(givenAway, rng);
    return repeated;
  }

  /** Removes surplus entries: first the oldest, then those that were sent, then random ones. */
  #select(sent: readonly PeerId[], rng: Rng): void {
    const { viewSize, healing, swapping } = this.#selection;
    let excess = this.size - viewSize;
    for (let left = Math.min(healing, excess); left > 0; left--, excess--) {
      this.#deleteAt(this.#oldestBefore(this.size));
    }
    let left = Math.min(swapping, excess);
    for (let i = 0; i < sent.length && left > 0; i++) {
      const place = this.members.indexOf(sent[i] as PeerId);
      if (place < 0) continue;
      this.#deleteAt(place);
      left--;
      excess--;
    }
    for (; excess > 0; excess--) this.#deleteAt(rng.below(this.size));
  }

  /** The index of the first oldest entry among the first `end` entries. */
  #oldestBefore(end: number): number {
    const ages = this.ages;
    let oldest = 0;
    for (let i = 1; i < end; i++) {
      if ((ages[i] as number) > (ages[oldest] as number)) oldest = i;
    }
    return oldest;
  }

  #placeOf(address: Address): number {
    const members = this.members;
    for (let i = 0; i < members.length; i++) {
      if (this.#peers.addressOf(members[i] as PeerId) === address) return i;
    }
    return -1;
  }

  #swap(i: number, j: number): void {
    const peer = this.members[i] as PeerId;
    const age = this.ages[i] as number;
    this.members[i] = this.members[j] as PeerId;
    this.ages[i] = this.ages[j] as number;
    this.members[j] = peer;
    this.ages[j] = age;
  }

  #deleteAt(place: number): void {
    const last = this.size - 1;
    if (place !== last) this.#swap(place, last);
    const peer = this.members.pop() as PeerId;
    this.ages.pop();
    this.#peers.release(peer);
  }
}

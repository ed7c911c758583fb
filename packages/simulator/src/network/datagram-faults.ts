/**
 * Duplicates, replays and corrupts datagrams.
 *
 *     sent ──▶ corrupt? ──▶ duplicate? ──▶ in flight
 *                 │
 *                 └▶ stored old datagrams ── replay? ──▶ in flight again
 *
 * Each decision about a datagram depends only on the datagram's sequence number.
 * @module
 */
import type { Packet } from "../../../hearsay/src/core/composition/index.ts";
import { optionError } from "../../../hearsay/src/core/kernel/index.ts";
import type { Address, Rng } from "../../../hearsay/src/core/kernel/index.ts";
import { IndexedRandom } from "../time/indexed-random.ts";
import type { NetworkCounters } from "./network-counts.ts";

/** A datagram that can be replayed. */
export interface OldDatagram {
  readonly index: number;
  readonly from: Address;
  readonly to: Address;
  readonly size: number;
  readonly content: Uint8Array | Packet;
}

export type DatagramFault = "duplicate" | "replay" | "corrupt";

/**
 * The number of datagrams that are stored for replay, which covers a few seconds of traffic in a
 * small cluster. A new datagram replaces a random stored datagram.
 */
const REPLAY_DATAGRAMS = 256;
/**
 * When the store is full, only one in this many datagrams is stored, so that the store keeps a mix
 * of old and new datagrams.
 */
const REMEMBERED_OF = 4;
/**
 * The maximum number of bytes that are changed in a corrupted datagram. It is small, so that most
 * of the datagram stays readable.
 */
const MAX_FLIPS = 4;

/** The indexes of the random decisions about one datagram. */
const HOW_MANY = 1;
const WHICH = 2;
const PLACE = 3;
const FLIPS = 3 + MAX_FLIPS;
const REMEMBER = 3 + 2 * MAX_FLIPS;

export class DatagramFaults {
  readonly #counts: NetworkCounters;
  readonly #random: Readonly<Record<DatagramFault, IndexedRandom>>;
  readonly #shares: Record<DatagramFault, number> = { duplicate: 0, replay: 0, corrupt: 0 };
  readonly #old: OldDatagram[] = [];
  #isActive = false;

  constructor(rng: Rng, counts: NetworkCounters) {
    this.#counts = counts;
    this.#random = {
      duplicate: new IndexedRandom(rng),
      replay: new IndexedRandom(rng),
      corrupt: new IndexedRandom(rng),
    };
  }

  get isActive(): boolean {
    return this.#isActive;
  }

  /** @throws HearsayError `ERR_OPTION` */
  set(kind: DatagramFault, share: number): void {
    if (!(share >= 0 && share <= 1)) throw optionError(kind, "a probability in 0..1", share);
    this.#shares[kind] = share;
    this.#isActive = Object.values(this.#shares).some((other) => other > 0);
    if (this.#shares.replay === 0) this.#old.length = 0;
  }

  /** Whether the datagram with this number is corrupted. */
  corrupts(number: number): boolean {
    return this.#random.corrupt.unit(number) < this.#shares.corrupt;
  }

  /** Changes some bytes of a datagram. */
  flip(bytes: Uint8Array, number: number): void {
    if (bytes.length === 0) return;
    this.#counts.corrupted++;
    const random = this.#random.corrupt;
    for (let i = random.below(MAX_FLIPS, number, HOW_MANY); i >= 0; i--) {
      const at = random.below(bytes.length, number, PLACE + i);
      bytes[at] = (bytes[at] as number) ^ (1 + random.below(255, number, FLIPS + i));
    }
  }

  /** Whether the datagram with this number arrives twice. */
  duplicates(number: number): boolean {
    return this.#random.duplicate.unit(number) < this.#shares.duplicate;
  }

  /** Returns an old datagram to replay together with the datagram that has this number. */
  replays(number: number): OldDatagram | undefined {
    const random = this.#random.replay;
    if (this.#old.length === 0 || random.unit(number) >= this.#shares.replay) return undefined;
    return this.#old[random.below(this.#old.length, number, WHICH)];
  }

  /** Randomly decides whether to store the datagram with this number for a later replay. */
  remember(number: number, datagram: () => OldDatagram): void {
    if (this.#shares.replay === 0) return;
    if (this.#old.length < REPLAY_DATAGRAMS) {
      this.#old.push(datagram());
      return;
    }
    const place = this.#random.replay.below(REMEMBERED_OF * REPLAY_DATAGRAMS, number, REMEMBER);
    if (place < REPLAY_DATAGRAMS) this.#old[place] = datagram();
  }

  /** Counts a datagram that was sent a second time. */
  struck(kind: "duplicate" | "replay"): void {
    if (kind === "duplicate") this.#counts.duplicated++;
    else this.#counts.replayed++;
  }
}

/**
 * Decides which peers to ask, and when, until one has this node's publications or all have exited.
 * @module
 */
import { later, NEVER, NO_PEER, ROUND_TRIP_MS } from "../../../core/kernel/index.ts";
import type { Address, Instant, Peers, PeerSampler, Rng } from "../../../core/kernel/index.ts";

export interface ConfirmationOptions {
  readonly peers: Peers;
  readonly view: PeerSampler;
  /** Whether this node can still send its publication with this number. */
  readonly holds: (number: number) => boolean;
  /** Whether the node has no seeds, and therefore does not wait for a first peer. */
  readonly isStandalone: boolean;
}

/** Starts a confirmation, which ends with the event `publicationsConfirmed`. One runs at a time. */
export interface ConfirmCommand {
  readonly type: "confirm";
  readonly first: number;
  readonly last: number;
  /** Asked if the view is empty, to tell peers that have exited from peers that are cut off. */
  readonly lastPeer: Address | undefined;
}

/** Peers that are asked at a time, so that one slow peer does not delay the result. */
const WITNESSES = 2;
const FIRST_WAIT_MS = 20;

export class WitnessSearch {
  deadline: Instant = NEVER;
  first: number;
  readonly last: number;
  /** The peers whose reply is pending, by exchange. */
  readonly asked: Map<number, Address> = new Map();
  readonly exited: Set<Address> = new Set();
  private readonly lastPeer: Address | undefined;
  private waitMs = FIRST_WAIT_MS;
  readonly #options: ConfirmationOptions;

  constructor({ first, last, lastPeer }: ConfirmCommand, options: ConfirmationOptions) {
    this.first = first;
    this.last = last;
    this.lastPeer = lastPeer;
    this.#options = options;
  }

  /** Returns the peers to ask now, or `undefined` if there is nothing to wait for. */
  nextRound(now: Instant, rng: Rng): Address[] | undefined {
    const { peers, view, holds, isStandalone } = this.#options;
    while (this.first <= this.last && !holds(this.first)) this.first++;
    const known = view.sample(view.size, NO_PEER, rng).map((peer) => peers.addressOf(peer));
    if (known.length === 0 && this.lastPeer !== undefined) known.push(this.lastPeer);
    const living = known.filter((address) => !this.exited.has(address));
    const isLastNode = living.length === 0 && (this.exited.size > 0 || isStandalone);
    if (this.first > this.last || isLastNode) return undefined;
    this.deadline = later(now, this.waitMs);
    this.waitMs = Math.min(2 * this.waitMs, ROUND_TRIP_MS);
    const pending = new Set(this.asked.values());
    return living.filter((address) => !pending.has(address)).slice(0, WITNESSES);
  }
}

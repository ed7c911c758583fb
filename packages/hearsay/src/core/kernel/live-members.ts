/**
 * Tracks the live members by name, based on the signals of the membership protocol.
 *
 * The tenants of a node may share one instance, because all tenants receive a signal before any
 * tenant receives its next input, and because `handle` and `restore` are idempotent.
 * @module
 */
import type { PeerId } from "./ids.ts";
import { PeerSet } from "./peer-set.ts";
import type { Peers } from "./peers.ts";
import type { NodeSignal } from "./tenant.ts";

export class LivingMembers {
  readonly #peers: Peers;
  readonly #live: PeerSet;

  constructor(peers: Peers) {
    this.#peers = peers;
    this.#live = new PeerSet(peers);
  }

  /** The number of members. */
  get size(): number {
    return this.#live.size;
  }

  /** All members, in the order in which they joined. */
  get peers(): Iterable<PeerId> {
    return this.#live.all.values();
  }

  /** The member with this name. */
  get(name: string): PeerId | undefined {
    return this.#live.named(name);
  }

  /** Tracks the members that join and depart. Call this method for every signal. */
  handle(signal: NodeSignal): void {
    const { type, peer } = signal;
    if (type === "peerUp") this.#live.add(peer, this.get(this.#peers.nameOf(peer)));
    else if (type === "peerDown") this.#live.delete(peer);
  }

  /** Returns the members as plain data. */
  save(): ReadonlyMap<string, PeerId> {
    return new Map(this.#live.all.map((peer) => [this.#peers.nameOf(peer), peer]));
  }

  /** Restores saved members into an empty instance. */
  restore(saved: ReadonlyMap<string, PeerId>): void {
    for (const peer of saved.values()) this.#live.add(peer);
  }
}

/** The error message for an unknown member. */
export function unknownMemberMessage(name: string): string {
  return `no live member is named ${JSON.stringify(name)}`;
}

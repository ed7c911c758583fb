/**
 * The live members by name, built from the signals of membership.
 *
 * The tenants of a node may share one object: they all get a signal before any gets its next input,
 * and `handle` and `restore` are idempotent.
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

  /** Tracks members that join and depart. Pass it every signal. */
  handle(signal: NodeSignal): void {
    const { type, peer } = signal;
    if (type === "peerUp") this.#live.add(peer, this.get(this.#peers.nameOf(peer)));
    else if (type === "peerDown") this.#live.delete(peer);
  }

  /** The members as plain data. */
  save(): ReadonlyMap<string, PeerId> {
    return new Map(this.#live.all.map((peer) => [this.#peers.nameOf(peer), peer]));
  }

  /** Restores them into an empty object. */
  restore(saved: ReadonlyMap<string, PeerId>): void {
    for (const peer of saved.values()) this.#live.add(peer);
  }
}

/** The error message for an unknown member. @internal */
export function unknownMemberWords(name: string): string {
  return `no live member is named ${JSON.stringify(name)}`;
}

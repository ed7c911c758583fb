/**
 * The living members by name, built from the signals of membership.
 * @module
 */
import type { PeerId } from "./ids.ts";
import type { Peers } from "./peers.ts";
import type { NodeSignal } from "./tenant.ts";

export class LivingMembers {
  readonly #peers: Peers;
  private readonly byName = new Map<string, PeerId>();

  constructor(peers: Peers) {
    this.#peers = peers;
  }

  /** How many there are. */
  get size(): number {
    return this.byName.size;
  }

  /** All of them. */
  get peers(): Iterable<PeerId> {
    return this.byName.values();
  }

  /** The member with this name. */
  get(name: string): PeerId | undefined {
    return this.byName.get(name);
  }

  /** Tracks members that join and go. Pass it every signal. */
  handle(signal: NodeSignal): void {
    if (signal.type !== "peerUp" && signal.type !== "peerDown") return;
    const { type, peer } = signal;
    const name = this.#peers.nameOf(peer);
    if (type === "peerUp") this.byName.set(name, peer);
    // Another peer may have the name by now.
    else if (this.byName.get(name) === peer) this.byName.delete(name);
  }

  /** The members as plain data. */
  save(): ReadonlyMap<string, PeerId> {
    return new Map(this.byName);
  }

  /** Restores them into an empty object. */
  restore(saved: ReadonlyMap<string, PeerId>): void {
    for (const [name, peer] of saved) this.byName.set(name, peer);
  }
}

/** The error message for an unknown member. @internal */
export function unknownMemberWords(name: string): string {
  return `no live member is named ${JSON.stringify(name)}`;
}

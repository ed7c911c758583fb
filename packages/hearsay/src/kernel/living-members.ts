/**
 * The living members by name, as the signals of membership report them: for protocols whose callers name a member.
 * @module
 */
import type { PeerId } from "./ids.ts";
import type { Peers } from "./peers.ts";
import type { NodeSignal } from "./tenant.ts";

export class LivingMembers {
  readonly #peers: Peers;
  readonly #byName = new Map<string, PeerId>();

  constructor(peers: Peers) {
    this.#peers = peers;
  }

  /** How many there are. */
  get size(): number {
    return this.#byName.size;
  }

  /** All of them. */
  get peers(): Iterable<PeerId> {
    return this.#byName.values();
  }

  /** The member with this name. */
  get(name: string): PeerId | undefined {
    return this.#byName.get(name);
  }

  /** Takes note of members that come and go; give it every signal. */
  handle(signal: NodeSignal): void {
    if (signal.type !== "peerUp" && signal.type !== "peerDown") return;
    const { type, peer } = signal;
    const name = this.#peers.nameOf(peer);
    if (type === "peerUp") this.#byName.set(name, peer);
    // Another peer may have the name by now.
    else if (this.#byName.get(name) === peer) this.#byName.delete(name);
  }

  /** All of them, for a recording. */
  save(): ReadonlyMap<string, PeerId> {
    return new Map(this.#byName);
  }

  /** Puts them back into an empty object. */
  restore(saved: ReadonlyMap<string, PeerId>): void {
    for (const [name, peer] of saved) this.#byName.set(name, peer);
  }
}

/** Says that no living member has this name. @internal */
export function unknownMemberWords(name: string): string {
  return `no live member is named ${JSON.stringify(name)}`;
}

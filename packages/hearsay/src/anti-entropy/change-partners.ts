/**
 * The unlisted members to which a node posts changes. They stay the same while the members do, so that a change finds its connections open.
 *
 *     first     the next member on a ring of hashed names     so every member is the partner of another one
 *     others    in an order that differs for each node        so a change needs few steps
 *
 * A member that joins or ends changes the partners of few nodes.
 * @module
 */
import { NO_PEER, Sfc32 } from "../kernel/index.ts";
import type { PeerId, Peers, PeerSampler } from "../kernel/index.ts";
import { HASHER } from "./fingerprint.ts";

export interface SavedChangePartners {
  readonly order: readonly PeerId[];
  readonly members: number;
}

export class ChangePartners {
  readonly #name: string;
  readonly #peers: Peers;
  readonly #sampler: PeerSampler;
  #order: readonly PeerId[] = [];
  /** The size of the sampler when the order was made; -1 if the order is out of date. */
  #members = -1;

  /** `name` is that of this node. */
  constructor(name: string, peers: Peers, sampler: PeerSampler) {
    this.#name = name;
    this.#peers = peers;
    this.#sampler = sampler;
  }

  /** All live members that read this protocol, the partners first. */
  get order(): readonly PeerId[] {
    const { size } = this.#sampler;
    if (size !== this.#members) {
      this.#members = size;
      this.#order = this.#sorted(this.#sampler.sample(size, NO_PEER, new Sfc32(0)));
    }
    return this.#order;
  }

  /** The members may have changed. */
  renew(): void {
    this.#members = -1;
  }

  save(): SavedChangePartners {
    return { order: [...this.#order], members: this.#members };
  }

  restore({ order, members }: SavedChangePartners): void {
    this.#order = order;
    this.#members = members;
  }

  #sorted(members: readonly PeerId[]): PeerId[] {
    const own = HASHER.begin(0).text(this.#name).high;
    const rows = members.map((peer) => {
      const place = HASHER.begin(0).text(this.#peers.nameOf(peer)).high;
      return { peer, distance: (place - own) >>> 0, rank: HASHER.begin(own).word(place).high };
    });
    const [next] = rows.toSorted((a, b) => a.distance - b.distance || a.peer - b.peer);
    if (next !== undefined) next.rank = -1;
    return rows.toSorted((a, b) => a.rank - b.rank || a.peer - b.peer).map(({ peer }) => peer);
  }
}

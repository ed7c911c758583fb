/**
 * How a node joins a HyParView overlay. It asks a contact, and the contact starts a random walk at
 * each of its neighbours. The last node of each walk becomes a neighbour of the newcomer.
 * @see Leitão, Pereira, Rodrigues 2007, section 4.2
 * @module
 */
import { NO_PEER } from "../../kernel/index.ts";
import type { Instant, PeerId, Peers, PeerSampler, Rng } from "../../kernel/index.ts";
import type { TenantEffects } from "../../kernel/index.ts";
import { entryOf } from "../peer-entry.ts";
import type { PeerEntry } from "../peer-entry.ts";
import type { PendingRequests } from "../pending-requests.ts";
import type { View } from "../view.ts";
import type { HyParViewConfig } from "./config.ts";
import type { Shuffler } from "./shuffler.ts";
import { HYPARVIEW_CHANNEL, PRIORITY } from "./wire.ts";
import type { ForwardJoin, HyParViewMessage } from "./wire.ts";

type Effects = TenantEffects<HyParViewMessage>;

interface JoinParts {
  readonly self: PeerEntry;
  readonly peers: Peers;
  readonly config: HyParViewConfig;
  readonly sampler: PeerSampler | undefined;
  readonly active: View;
  readonly requests: PendingRequests;
  readonly shuffler: Shuffler;
}

/**
 * Contacts that HyParView remembers in case it loses all peers. Further ones are ignored. One
 * living contact is enough.
 */
const MAX_CONTACTS = 16;

export class JoinWalks {
  contacts: readonly PeerEntry[] = [];
  readonly #parts: JoinParts;

  constructor(parts: JoinParts) {
    this.#parts = parts;
  }

  setContacts(contacts: readonly PeerEntry[]): void {
    this.contacts = contacts.slice(0, MAX_CONTACTS);
  }

  /** Asks a random contact for a link. Without contacts, asks a member of the cluster. */
  join(now: Instant, rng: Rng, effects: Effects): void {
    const { self, peers, sampler, active, requests } = this.#parts;
    if (requests.isWaiting) return;
    const others = this.contacts.filter(({ name }) => name !== self.name);
    if (others.length === 0) {
      const [member] = sampler?.sample(1, NO_PEER, rng) ?? [];
      if (member === undefined || !peers.understands(member, HYPARVIEW_CHANNEL)) return;
      return requests.request(member, PRIORITY.high, now, effects);
    }
    const { name, address } = others[rng.below(others.length)] as PeerEntry;
    const contact = peers.intern(name, address);
    if (!active.has(contact)) requests.request(contact, PRIORITY.join, now, effects);
    peers.release(contact);
  }

  /** This node is the contact of `peer`. */
  startWalks(peer: PeerId, effects: Effects): void {
    const { peers, config, active } = this.#parts;
    const newcomer = entryOf(peer, peers);
    for (const other of active.members) {
      if (other === peer) continue;
      effects.sendLinked(other, { type: "forwardJoin", newcomer, hops: config.activeWalk });
    }
  }

  /** Ends a newcomer's walk here, or forwards it. */
  onForwardJoin(
    { newcomer, hops }: ForwardJoin,
    from: PeerId,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    const { self, peers, config, active, requests, shuffler } = this.#parts;
    if (newcomer.name === self.name) return;
    const peer = peers.intern(newcomer.name, newcomer.address);
    const next = active.pick(from, rng);
    if (hops === 0 || next === NO_PEER || next === peer) {
      if (!active.has(peer)) requests.request(peer, PRIORITY.high, now, effects);
    } else {
      if (hops === config.passiveWalk) shuffler.keep(peer, rng);
      const left = Math.min(hops, config.activeWalk) - 1;
      effects.sendLinked(next, { type: "forwardJoin", newcomer, hops: left });
    }
    peers.release(peer);
  }
}

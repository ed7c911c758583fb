/**
 * Chooses the partners of exchanges. Averaging needs partners from the whole cluster, but a partial
 * view can be small, fixed, and biased towards nearby nodes.
 *
 * So a node answers each request with a referral to its previous requester. As in Cyclon, a request
 * uses up one reference and creates one to the requester. Every live node is therefore chosen
 * equally often, crashed nodes drop out, and each exchange between two distant groups leads to two
 * more.
 * @see Voulgaris, Gavidia, van Steen 2005, CYCLON
 * @module
 */
import { NO_PEER } from "../../core/kernel/index.ts";
import type { Instant, PeerId, Peers, PeerSampler, Rng } from "../../core/kernel/index.ts";
import { MAX_AGGREGATES } from "../aggregation/protocol/index.ts";
import { entryOf } from "../overlay/index.ts";
import type { PeerEntry } from "../overlay/index.ts";
import { LinkedPartners } from "./linked-partners.ts";

/**
 * The number of most recent referrals that are not used yet, because the nodes that they name have
 * just averaged with this node's partner.
 */
const WAITING_REFERRALS = 2;
/** Some partners come from the view, which is how new nodes and healed partitions are found. */
const VIEW_ONE_IN = 8;
/**
 * The number of final hops of a random walk that use the view. Otherwise a popular partner would
 * attract more and more walks.
 */
const VIEW_HOPS = 4;

export class ReferredPartners implements PeerSampler {
  readonly linked: LinkedPartners = new LinkedPartners();
  readonly #peers: Peers;
  readonly #now: () => Instant;
  readonly #view: PeerSampler;
  private readonly referrals: PeerEntry[] = [];
  /** Recent partners are kept in the peer table, so that their responses have the same `PeerId`. */
  private readonly retained: PeerId[] = [];
  private lastRequester: PeerEntry | undefined;

  constructor(peers: Peers, view: PeerSampler, now: () => Instant) {
    this.#now = now;
    this.#peers = peers;
    this.#view = view;
  }

  get size(): number {
    return this.#view.size;
  }

  /** Returns at most one peer. */
  sample(_count: number, except: PeerId, rng: Rng): PeerId[] {
    const linked = this.linked.ask(this.#now(), rng);
    if (linked !== undefined) return [this.retain(linked)];
    const { referrals } = this;
    let entry = referrals.length > WAITING_REFERRALS ? referrals.shift() : undefined;
    if (entry === undefined || rng.below(VIEW_ONE_IN) === 0) {
      const [neighbour] = this.#view.sample(1, except, rng);
      if (neighbour === undefined) return [];
      entry = entryOf(neighbour, this.#peers);
    }
    return [this.retain(entry)];
  }

  /** Returns the next hop of a random walk, or `undefined` if the node has no peer. */
  nextHop(hops: number, rng: Rng): PeerId | undefined {
    const linked = hops > VIEW_HOPS ? this.linked.nextHop(rng) : undefined;
    return linked === undefined ? this.#view.sample(1, NO_PEER, rng)[0] : this.retain(linked);
  }

  retain({ name, address }: PeerEntry): PeerId {
    const { retained } = this;
    const peer = this.#peers.intern(name, address);
    if (retained.push(peer) > MAX_AGGREGATES) this.#peers.release(retained.shift() as PeerId);
    return peer;
  }

  /** Returns the referral for a requester. The first requester is referred to itself. */
  refer(requester: PeerId): PeerEntry {
    const previous = this.lastRequester;
    this.lastRequester = entryOf(requester, this.#peers);
    return previous ?? this.lastRequester;
  }

  onReferral(peer: PeerEntry): void {
    if (this.referrals.push(peer) > MAX_AGGREGATES) this.referrals.shift();
  }
}

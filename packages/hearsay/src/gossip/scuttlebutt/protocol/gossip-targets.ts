/**
 * Selects the targets of a gossip round in the same way as Cassandra. Each round has up to three:
 *
 * 1. A live member, chosen uniformly at random.
 * 2. A dead member, with probability dead / (live + 1).
 * 3. A seed, with probability seeds / (live + dead), or always if no member is live. This target is
 *    skipped if the first target was a seed and there are at least as many live members as seeds.
 *
 * A member that is wrongly considered dead thus still receives gossip, and the two sides of a
 * partition reconnect through a common seed.
 * @see apache/cassandra, Gossiper: doGossipToLiveMember, maybeGossipToUnreachableMember,
 * maybeGossipToSeed
 * @module
 */
import { NO_PEER, PeerSet, restoreState, saveState } from "../../../core/kernel/index.ts";
import type {
  Address,
  PeerId,
  Peers,
  PeerSampler,
  Rng,
  Saved,
} from "../../../core/kernel/index.ts";

export interface TargetPorts {
  readonly peers: Peers;
  /** Samples the live members that run this protocol. */
  readonly sampler: PeerSampler;
  /** Whether a dead member or a seed supports this protocol. */
  understands(peer: PeerId): boolean;
}

/**
 * The number of dead members that still receive gossip about state. Further dead members receive no
 * such gossip.
 */
const MAX_DEAD = 4096;

export class GossipTargets {
  readonly #ports: TargetPorts;
  /** The dead members. This set holds a reference to each of them in `Peers`. */
  private readonly dead: PeerSet;
  private seedAddresses: readonly Address[] = [];

  constructor(ports: TargetPorts) {
    this.#ports = ports;
    this.dead = new PeerSet(ports.peers);
  }

  /** Sets the addresses of the seeds. */
  set seeds(addresses: readonly Address[]) {
    this.seedAddresses = addresses;
  }

  /** Adds a peer to the dead members. */
  died(peer: PeerId): void {
    if (this.dead.size >= MAX_DEAD || this.dead.has(peer)) return;
    this.#ports.peers.retain(peer);
    this.dead.add(peer);
  }

  /**
   * Removes a member from the dead members, whatever its address, because it is alive again or has
   * been forgotten.
   */
  gone(member: string): void {
    for (let peer; (peer = this.dead.named(member)) !== undefined;) {
      this.dead.delete(peer);
      this.#ports.peers.release(peer);
    }
  }

  /** Picks a random live member. */
  live(rng: Rng): PeerId | undefined {
    return this.#ports.sampler.sample(1, NO_PEER, rng)[0];
  }

  /** Picks the further targets of the round: sometimes a dead member, and sometimes a seed. */
  others(first: PeerId | undefined, rng: Rng): PeerId[] {
    const chosen: PeerId[] = [];
    const live = this.#ports.sampler.size;
    const dead = this.dead.size;
    if (dead > 0 && rng.unit() * (live + 1) < dead) {
      const peer = this.dead.all[rng.below(dead)] as PeerId;
      if (this.#ports.understands(peer)) chosen.push(peer);
    }
    const seed = this.#seed(first, live, dead, rng);
    if (seed !== undefined && seed !== first && !chosen.includes(seed)) chosen.push(seed);
    return chosen;
  }

  /** Returns the state as plain data. */
  save(): Saved {
    return saveState(this);
  }

  /** Restores a saved state into a new object with the same options. */
  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  #seed(first: PeerId | undefined, live: number, dead: number, rng: Rng): PeerId | undefined {
    const { peers, understands } = this.#ports;
    const seeds = this.seedAddresses.length;
    if (seeds === 0) return undefined;
    const wasSeed = first !== undefined && this.seedAddresses.includes(peers.addressOf(first));
    if (wasSeed && live >= seeds) return undefined;
    if (live > 0 && rng.unit() * (live + dead) >= seeds) return undefined;
    const peer = peers.at(this.seedAddresses[rng.below(seeds)] as Address);
    return peer !== NO_PEER && understands(peer) ? peer : undefined;
  }
}

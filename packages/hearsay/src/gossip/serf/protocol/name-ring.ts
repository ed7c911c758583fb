/**
 * Places the members on the ring of `MulticastTree` in the order of their names.
 *
 * Serf's multicasts carry their reach as a name: the receiver forwards to the members between its
 * own name and that one. This class converts between such names and distances on the ring.
 * @module
 */
import { NO_PEER, Sfc32 } from "../../../core/kernel/index.ts";
import type { NodeSignal, PeerId, Rng } from "../../../core/kernel/index.ts";
import { MulticastTree } from "../../../core/multicast/index.ts";
import type { Branch } from "../../../core/multicast/index.ts";
import type { SerfLayerOptions } from "./config.ts";
import { SERF_MULTICAST } from "./multicast-wire.ts";

/**
 * Children of a node in the tree. Two hops reach about 150 members; more children mean more packets
 * from each sender.
 */
const FANOUT = 12;

/**
 * Serf agents that get a message directly; gossip reaches the others. The limit bounds the burst of
 * one sender.
 */
const MAX_PLAIN = 64;

/**
 * Members that a node checks to find one that reads digests. The limit bounds the search among many
 * Serf agents.
 */
const MAX_TRIED = 64;

/** The golden ratio less 1. Its multiples modulo 1 are spread evenly. */
const GOLDEN_RATIO = 0.618_033_988_75;

/** A receiver. */
export interface Receiver {
  readonly peer: PeerId;
  /** Whether it cannot read multicasts, like a Serf agent. */
  readonly isPlain: boolean;
  /** The receiver forwards the message to the members between its own name and this name. */
  readonly until: string;
}

interface Ring {
  /** In order. */
  readonly names: readonly string[];
  readonly peers: readonly PeerId[];
  readonly hasPlain: boolean;
  /** The next name after this node has the distance 1. */
  readonly tree: MulticastTree;
}

export class NameRing {
  readonly #options: Pick<SerfLayerOptions, "name" | "peers" | "sampler" | "members">;
  /** The other live members. Built on demand after each change. */
  #ring: Ring | undefined;

  constructor(options: Pick<SerfLayerOptions, "name" | "peers" | "sampler" | "members">) {
    this.#options = options;
  }

  handleSignal({ type }: NodeSignal): void {
    const isChange = type === "peerUp" || type === "peerDown" || type === "channelsLearnt";
    if (isChange) this.#ring = undefined;
  }

  /** Whether some members cannot read multicasts, and must receive events and queries by gossip. */
  get hasPlain(): boolean {
    return this.#members().hasPlain;
  }

  /** Whether a member reads multicasts. */
  reads(peer: PeerId): boolean {
    return this.#options.peers.understands(peer, SERF_MULTICAST);
  }

  /**
   * The receivers of a message for the members before `until`. This node's own name means all
   * members.
   */
  receivers(until: string, rng: Rng): Receiver[] {
    const { name: self, members } = this.#options;
    const ring = this.#members();
    const count = ring.names.length;
    const first = position(ring.names, self);
    const end = position(ring.names, until) + (until > self ? 0 : count);
    const reach = end - first + 1;
    const nameAt = (distance: number): string => {
      return distance < reach ? (ring.names[(first + distance - 1) % count] as string) : until;
    };
    const receivers: Receiver[] = [];
    let plainLeft = MAX_PLAIN;
    for (const part of ring.tree.evenBranches(reach, FANOUT, rng)) {
      for (let branch: Branch | undefined = part; branch; branch = ring.tree.substitute(branch)) {
        const { peer, distance } = branch;
        if (!this.reads(peer)) {
          if (plainLeft-- > 0) receivers.push({ peer, isPlain: true, until });
          continue;
        }
        // A suspect may be dead, so it forwards to no other member.
        const isTrusted = members.stateOf(nameAt(distance)) === "alive";
        const limit = nameAt(distance + (isTrusted ? branch.reach : 1));
        receivers.push({ peer, isPlain: false, until: limit });
        if (isTrusted) break;
      }
    }
    return receivers;
  }

  /**
   * The partner for a digest. No two nodes choose the same member in one round. Partners of
   * successive rounds are far apart, because neighbours can miss the same packet.
   */
  partner(round: number): PeerId | undefined {
    const { names, peers } = this.#members();
    const count = names.length;
    const distance = Math.floor(count * ((round * GOLDEN_RATIO) % 1));
    const first = position(names, this.#options.name) + distance;
    for (let i = 0; i < Math.min(count, MAX_TRIED); i++) {
      const peer = peers[(first + i) % count] as PeerId;
      if (this.reads(peer)) return peer;
    }
    return undefined;
  }

  #members(): Ring {
    if (this.#ring !== undefined) return this.#ring;
    const { peers, sampler } = this.#options;
    // This samples all members, so the seed does not matter.
    const others = sampler.sample(sampler.size, NO_PEER, new Sfc32(1));
    const rows = others.map((peer) => ({ peer, name: peers.nameOf(peer) }));
    rows.sort((a, b) => (a.name < b.name ? -1 : 1));
    const names = rows.map(({ name }) => name);
    const first = position(names, this.#options.name);
    const distanceTo = (peer: PeerId): number => {
      return 1 + ((position(names, peers.nameOf(peer)) - first + names.length) % names.length);
    };
    this.#ring = {
      tree: new MulticastTree(others, { zone: "", zoneOf: () => "", distanceTo }),
      names,
      peers: rows.map(({ peer }) => peer),
      hasPlain: !others.every((peer) => this.reads(peer)),
    };
    return this.#ring;
  }
}

/** How many names come before this one. */
function position(names: readonly string[], name: string): number {
  let low = 0;
  let high = names.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((names[middle] as string) < name) low = middle + 1;
    else high = middle;
  }
  return low;
}

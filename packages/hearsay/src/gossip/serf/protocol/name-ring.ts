/**
 * Places the members on the ring of `MulticastTree` in the order of their names.
 *
 * A Serf multicast specifies its range as a name: the receiver forwards it to the members between
 * its own name and that name. This class converts between such names and distances on the ring.
 * @module
 */
import { NO_PEER, Sfc32 } from "../../../core/kernel/index.ts";
import type { NodeSignal, PeerId, Rng } from "../../../core/kernel/index.ts";
import { MulticastTree } from "../../../core/multicast/index.ts";
import type { Branch } from "../../../core/multicast/index.ts";
import type { SerfLayerOptions } from "./config.ts";
import { SERF_MULTICAST } from "./multicast-wire.ts";

/**
 * The number of children of a node in the tree. Two hops reach about 150 members. More children
 * would mean more packets from each sender.
 */
const FANOUT = 12;

/**
 * The number of Serf agents that get a message directly from one sender, which bounds the sender's
 * burst. Further agents get the message by gossip.
 */
const MAX_PLAIN = 64;

/**
 * The number of members that a node checks to find a member that supports digests. The limit bounds
 * the search in a cluster with many Serf agents.
 */
const MAX_TRIED = 64;

/** The golden ratio minus 1. Its multiples modulo 1 are spread evenly. */
const GOLDEN_RATIO = 0.618_033_988_75;

/** A member to which this node sends a multicast directly. */
export interface Receiver {
  readonly peer: PeerId;
  /** Whether the receiver does not support multicasts, like a Serf agent. */
  readonly isPlain: boolean;
  /** The receiver forwards the message to the members between its own name and this name. */
  readonly until: string;
}

interface Ring {
  /** The names of the members, in ascending order. */
  readonly names: readonly string[];
  readonly peers: readonly PeerId[];
  readonly hasPlain: boolean;
  /** The multicast tree, in which the first name after this node's name has distance 1. */
  readonly tree: MulticastTree;
}

export class NameRing {
  readonly #options: Pick<SerfLayerOptions, "name" | "peers" | "sampler" | "members">;
  /** The ring of the other live members. It is rebuilt on demand after each membership change. */
  #ring: Ring | undefined;

  constructor(options: Pick<SerfLayerOptions, "name" | "peers" | "sampler" | "members">) {
    this.#options = options;
  }

  handleSignal({ type }: NodeSignal): void {
    const isChange = type === "peerUp" || type === "peerDown" || type === "channelsLearnt";
    if (isChange) this.#ring = undefined;
  }

  /**
   * Whether some members do not support multicasts, and must receive events and queries by gossip.
   */
  get hasPlain(): boolean {
    return this.#members().hasPlain;
  }

  /** Whether a member supports multicasts. */
  reads(peer: PeerId): boolean {
    return this.#options.peers.understands(peer, SERF_MULTICAST);
  }

  /**
   * Returns the direct receivers of a message that must reach the members before `until`. If
   * `until` is this node's own name, the message must reach all members.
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
        // A suspect member may be dead, so it is not asked to forward the message.
        const isTrusted = members.stateOf(nameAt(distance)) === "alive";
        const limit = nameAt(distance + (isTrusted ? branch.reach : 1));
        receivers.push({ peer, isPlain: false, until: limit });
        if (isTrusted) break;
      }
    }
    return receivers;
  }

  /**
   * Returns the member that gets this round's digest. No two nodes choose the same member in one
   * round. The members of successive rounds are far apart, because neighbours can miss the same
   * packet.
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

/** Returns the number of names that sort before `name`. */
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

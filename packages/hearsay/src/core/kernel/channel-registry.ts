/**
 * The registry of channel letters, which identify protocols on the wire.
 *
 * A letter must mean the same protocol on every node of a cluster. It selects the tenant that reads
 * a message, and in a member's `hs` tag it advertises that the member runs the protocol. The letter
 * of a new built-in protocol is assigned here and nowhere else. Applications choose from
 * `PROGRAM_CHANNELS`, which hearsay never uses.
 * @see docs/protocols/your-own.md
 * @module
 */
import type { Channel } from "./ids.ts";

/** One row of the registry. */
export interface RegisteredChannel {
  /** The channel letter, from `a` to `z`. */
  readonly letter: string;
  /** What the protocol does, in a few words. */
  readonly purpose: string;
}

/**
 * The names of the built-in tenants that have a channel letter. `plumtreeRuns`, `rowRanges`,
 * `addressed`, `serfMulticast` and `streamsOnly` name capabilities instead of tenants.
 */
export type RegisteredProtocol =
  | "tree"
  | "plumtree"
  | "coordinated"
  | "mail"
  | "antiEntropy"
  | "flood"
  | "averaging"
  | "detection"
  | "rowRanges"
  | "requests"
  | "randomLinks"
  | "plumtreeRuns"
  | "messaging"
  | "addressed"
  | "serfMulticast"
  | "peerSampling"
  | "rumor"
  | "state"
  | "hyparview"
  | "pushSum"
  | "streamsOnly";

/** The channel letter and the purpose of each built-in protocol. */
export const CHANNEL_REGISTRY: Readonly<Record<RegisteredProtocol, RegisteredChannel>> = {
  tree: { letter: "a", purpose: "broadcast along a spanning tree (a baseline)" },
  plumtree: { letter: "b", purpose: "broadcast on links: Plumtree" },
  coordinated: { letter: "c", purpose: "broadcast through one coordinator (a baseline)" },
  mail: { letter: "d", purpose: "broadcast by direct mail" },
  antiEntropy: { letter: "e", purpose: "comparison and repair of replicas; maps, sets, counters" },
  flood: { letter: "f", purpose: "broadcast by flooding (a baseline)" },
  averaging: { letter: "g", purpose: "aggregates: push-pull averaging" },
  detection: { letter: "h", purpose: "failure detection by heartbeats" },
  rowRanges: { letter: "i", purpose: "maps, sets and counters are compared row by row" },
  requests: { letter: "j", purpose: "requests to one member, and their answers" },
  randomLinks: { letter: "k", purpose: "overlay of random links" },
  plumtreeRuns: { letter: "l", purpose: "Plumtree sends and announces several messages at once" },
  messaging: { letter: "m", purpose: "messages to one member or to all" },
  addressed: { letter: "n", purpose: "packets with gossip name their receiver" },
  serfMulticast: { letter: "o", purpose: "Serf's events and queries travel along a tree" },
  peerSampling: { letter: "p", purpose: "overlay by peer sampling" },
  rumor: { letter: "r", purpose: "broadcast by rumor mongering" },
  state: { letter: "s", purpose: "state that each member owns" },
  hyparview: { letter: "v", purpose: "overlay of partial views: HyParView" },
  pushSum: { letter: "w", purpose: "aggregates: push-sum" },
  streamsOnly: { letter: "z", purpose: "the node uses TCP only and reads no datagrams" },
};

/** The channel letters for your own protocols. No version of hearsay will use these letters. */
export const PROGRAM_CHANNELS: readonly Channel[] = ["q", "t", "u", "x", "y"] as Channel[];

/** The letter of one of hearsay's protocols. */
export function registeredChannel(protocol: RegisteredProtocol): Channel {
  return CHANNEL_REGISTRY[protocol].letter as Channel;
}

/** Returns the built-in protocol that has this letter, or `undefined` if there is none. */
export function protocolOf(letter: Channel): RegisteredProtocol | undefined {
  const protocols = Object.keys(CHANNEL_REGISTRY) as RegisteredProtocol[];
  return protocols.find((protocol) => CHANNEL_REGISTRY[protocol].letter === letter);
}

/**
 * The registry of channel letters: the ids of protocols on the wire.
 *
 * A letter must mean the same protocol at every node of a cluster: it selects the reader of a message, and in a
 * member's `hs` tag it says that the member runs the protocol. A new protocol of hearsay takes a letter here, and
 * nowhere else. Programs choose among `PROGRAM_CHANNELS`, which hearsay never takes.
 * @see docs/protocols/your-own.md
 * @module
 */
import type { Channel } from "./ids.ts";

/** One row of the registry. */
export interface RegisteredChannel {
  /** `a` to `z`. */
  readonly letter: string;
  /** What the protocol does, in a few words. */
  readonly purpose: string;
}

/** The names of hearsay's tenants that have a letter. `plumtreeRuns`, `rowRanges`, `addressed`, `serfMulticast` and `streamsOnly` are capabilities. */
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

/** Which of hearsay's protocols has which letter. */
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

/** Which of hearsay's protocols has this letter, if one has. */
export function protocolOf(letter: Channel): RegisteredProtocol | undefined {
  const protocols = Object.keys(CHANNEL_REGISTRY) as RegisteredProtocol[];
  return protocols.find((protocol) => CHANNEL_REGISTRY[protocol].letter === letter);
}

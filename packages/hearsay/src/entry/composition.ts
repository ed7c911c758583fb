/**
 * `hearsay/composition`: the node as one machine: protocols that share packets, links and streams.
 * @module
 */

/** @tier building-block */
export {
  NodeMachine,
  Packet,
  PeerTable,
  RecordedNodeEffects,
  resolveCompositionConfig,
} from "../core/composition/index.ts";
export type {
  BrokenLink,
  CompositionConfig,
  LinkBrokenEvent,
  NodeEffect,
  NodeEffects,
  NodeInput,
  NodeMachineOptions,
  NodeStats,
  QueueStats,
  StreamInput,
} from "../core/composition/index.ts";

/** @tier internal */
export {
  borrowedLetter,
  EXCHANGE_OPENER,
  LINK_OPENER,
  MAX_PEERS,
  Outgoing,
} from "../core/composition/index.ts";
export type { SavedNode, SavedPeers } from "../core/composition/index.ts";

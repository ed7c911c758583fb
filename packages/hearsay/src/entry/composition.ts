/**
 * `hearsay/composition`: combines protocols into one state machine per node, in which they share
 * packets, links and streams.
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
  /** @deprecated Internal. */
  borrowedLetter,
  /** @deprecated Internal. */
  EXCHANGE_OPENER,
  /** @deprecated Internal. */
  LINK_OPENER,
  /** @deprecated Internal. */
  MAX_PEERS,
  /** @deprecated Internal. */
  Outgoing,
} from "../core/composition/index.ts";
export type {
  /** @deprecated Internal. */
  SavedNode,
  /** @deprecated Internal. */
  SavedPeers,
} from "../core/composition/index.ts";

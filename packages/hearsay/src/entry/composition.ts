/**
 * `hearsay/composition`: combines protocols into one state machine per node, in which they share
 * packets, links and streams.
 * @module
 */

export { NodeMachine, PeerTable, RecordedNodeEffects } from "../core/composition/index.ts";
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

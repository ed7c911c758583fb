/**
 * `hearsay/overlay`: links between nodes: peer sampling, HyParView, random links, fixed topologies.
 * @module
 */

export {
  components,
  line,
  NeighbourSampler,
  ring,
  smallWorld,
  SpatialSampler,
} from "../../../simulator/src/research/overlay/index.ts";
export type {
  Graph,
  Site,
  SpatialWeighting,
} from "../../../simulator/src/research/overlay/index.ts";
export { HyParView } from "../gossip/hyparview/index.ts";
export type {
  HyParViewCommand,
  HyParViewConfig,
  HyParViewOptions,
} from "../gossip/hyparview/index.ts";
export { Speakers } from "../gossip/overlay/index.ts";
export type { Contact, PeerEntry, WakeCommand } from "../gossip/overlay/index.ts";
export { PeerSampling, SAMPLING_PRESETS } from "../gossip/peer-sampling/index.ts";
export type {
  PeerSamplingCommand,
  PeerSamplingConfig,
  PeerSamplingInit,
  PeerSamplingOptions,
  SamplingPreset,
} from "../gossip/peer-sampling/index.ts";
export { RandomLinks } from "../gossip/random-links/index.ts";
export type { RandomLinksConfig, RandomLinksOptions } from "../gossip/random-links/index.ts";

/**
 * `hearsay/overlay`: links between nodes: peer sampling, HyParView, random links, fixed topologies.
 * @module
 */

/** @tier stable */
export type { NeighbourEvent } from "../gossip/overlay/index.ts";

/** @tier building-block */
export {
  HyParView,
  HYPARVIEW_DEFAULTS,
  resolveHyParViewConfig,
} from "../gossip/hyparview/index.ts";
/** @tier building-block */
export {
  PeerSampling,
  resolvePeerSamplingConfig,
  SAMPLING_PRESETS,
} from "../gossip/peer-sampling/index.ts";
/** @tier building-block */
export {
  RANDOM_LINKS_DEFAULTS,
  RandomLinks,
  resolveRandomLinksConfig,
} from "../gossip/random-links/index.ts";
/** @tier building-block */
export { Speakers } from "../gossip/overlay/index.ts";
export {
  asymmetry,
  clustering,
  components,
  deadLinks,
  distancesFrom,
  grid,
  inDegrees,
  line,
  NeighbourSampler,
  parseEdgeList,
  paths,
  randomRegular,
  ring,
  sitesByHops,
  smallWorld,
  SpatialSampler,
  spatialWeights,
  spread,
  strongComponents,
  undirected,
} from "../../../simulator/src/research/overlay/index.ts";
export type { Contact, ContactAnswered, PeerEntry } from "../gossip/overlay/index.ts";
export type {
  HyParViewCommand,
  HyParViewConfig,
  HyParViewOptions,
} from "../gossip/hyparview/index.ts";
export type {
  PeerSamplingCommand,
  PeerSamplingConfig,
  PeerSamplingInit,
  PeerSamplingOptions,
  SamplingPreset,
} from "../gossip/peer-sampling/index.ts";
export type { RandomLinksConfig, RandomLinksOptions } from "../gossip/random-links/index.ts";
export type { WakeCommand } from "../gossip/overlay/index.ts";
export type {
  Graph,
  NamedGraph,
  Paths,
  Site,
  SpatialWeighting,
  Spread,
} from "../../../simulator/src/research/overlay/index.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  HYPARVIEW,
  /** @deprecated Internal. */
  HYPARVIEW_CHANNEL,
} from "../gossip/hyparview/index.ts";
/** @tier internal */
export {
  /** @deprecated Internal. */
  PEER_SAMPLING,
  /** @deprecated Internal. */
  PEER_SAMPLING_CHANNEL,
} from "../gossip/peer-sampling/index.ts";
/** @tier internal */
export {
  /** @deprecated Internal. */
  RANDOM_LINKS,
} from "../gossip/random-links/index.ts";

// The suites have moved to `hearsay/conformance`.
export {
  /** @deprecated Import it from `hearsay/conformance`. */
  samplerConformance,
} from "../../../simulator/src/conformance/sampler.ts";
export type {
  /** @deprecated Import it from `hearsay/conformance`. */
  SamplerCase,
  /** @deprecated Import it from `hearsay/conformance`. */
  SamplerStage,
  /** @deprecated Import it from `hearsay/conformance`. */
  SamplerSubject,
} from "../../../simulator/src/conformance/sampler.ts";

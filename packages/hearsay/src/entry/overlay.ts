/**
 * `hearsay/overlay`: links between nodes: peer sampling, HyParView, random links, fixed topologies.
 * @module
 */

/** @tier stable */
export type { NeighbourEvent } from "../protocols/topics/overlay/index.ts";

/** @tier building-block */
export {
  HyParView,
  HYPARVIEW_DEFAULTS,
  PeerSampling,
  RANDOM_LINKS_DEFAULTS,
  RandomLinks,
  resolveHyParViewConfig,
  resolvePeerSamplingConfig,
  resolveRandomLinksConfig,
  SAMPLING_PRESETS,
  Speakers,
} from "../protocols/topics/overlay/index.ts";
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
export type {
  Contact,
  ContactAnswered,
  HyParViewCommand,
  HyParViewConfig,
  HyParViewOptions,
  PeerEntry,
  PeerSamplingCommand,
  PeerSamplingConfig,
  PeerSamplingInit,
  PeerSamplingOptions,
  RandomLinksConfig,
  RandomLinksOptions,
  SamplingPreset,
  WakeCommand,
} from "../protocols/topics/overlay/index.ts";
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
  /** @deprecated Internal. */
  PEER_SAMPLING,
  /** @deprecated Internal. */
  PEER_SAMPLING_CHANNEL,
  /** @deprecated Internal. */
  RANDOM_LINKS,
} from "../protocols/topics/overlay/index.ts";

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

/**
 * `hearsay/overlay`: links between nodes: peer sampling, HyParView, random links, fixed topologies.
 * @module
 */

/** @tier stable */
export type { NeighbourEvent } from "../overlay/index.ts";

/** @tier building-block */
export {
  asymmetry,
  clustering,
  components,
  deadLinks,
  distancesFrom,
  grid,
  HyParView,
  HYPARVIEW_DEFAULTS,
  inDegrees,
  line,
  NeighbourSampler,
  parseEdgeList,
  paths,
  PeerSampling,
  RANDOM_LINKS_DEFAULTS,
  RandomLinks,
  randomRegular,
  resolveHyParViewConfig,
  resolvePeerSamplingConfig,
  resolveRandomLinksConfig,
  ring,
  SAMPLING_PRESETS,
  sitesByHops,
  smallWorld,
  SpatialSampler,
  spatialWeights,
  Speakers,
  spread,
  strongComponents,
  undirected,
} from "../overlay/index.ts";
export type {
  Graph,
  HyParViewCommand,
  HyParViewConfig,
  HyParViewOptions,
  NamedGraph,
  Paths,
  PeerEntry,
  PeerSamplingCommand,
  PeerSamplingConfig,
  PeerSamplingInit,
  PeerSamplingOptions,
  RandomLinksConfig,
  RandomLinksOptions,
  SamplingPreset,
  Site,
  SpatialWeighting,
  Spread,
  WakeCommand,
} from "../overlay/index.ts";

/** @tier internal */
export {
  HYPARVIEW,
  HYPARVIEW_CHANNEL,
  PEER_SAMPLING,
  PEER_SAMPLING_CHANNEL,
  RANDOM_LINKS,
} from "../overlay/index.ts";

// The suites have moved to `hearsay/conformance`.
export {
  /** @deprecated Import it from `hearsay/conformance`. */
  samplerConformance,
} from "../conformance/sampler.ts";
export type {
  /** @deprecated Import it from `hearsay/conformance`. */
  SamplerCase,
  /** @deprecated Import it from `hearsay/conformance`. */
  SamplerStage,
  /** @deprecated Import it from `hearsay/conformance`. */
  SamplerSubject,
} from "../conformance/sampler.ts";

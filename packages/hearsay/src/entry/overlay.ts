/**
 * `hearsay/overlay`: links between nodes: peer sampling, HyParView, random links, fixed topologies.
 * @module
 */
export * from "../overlay/index.ts";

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

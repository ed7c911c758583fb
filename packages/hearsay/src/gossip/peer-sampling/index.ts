/**
 * Peer sampling: random peers without a member list. Start with `peer-sampling.ts`.
 * @module
 */
export {
  GOSSIP_SAMPLING,
  resolveNodeSampling,
  resolvePeerSamplingConfig,
  SAMPLING_PRESETS,
} from "./config.ts";
export type { PeerSamplingConfig, PeerSamplingOptions, SamplingPreset } from "./config.ts";
export { PEER_SAMPLING, PeerSampling } from "./peer-sampling.ts";
export type { PeerSamplingCommand, PeerSamplingInit } from "./peer-sampling.ts";

/**
 * `hearsay/conformance`: test suites for transports, samplers, lattices, arbiters, databases and
 * protocols of your own.
 * @module
 */

export {
  arbiterConformance,
  datagramConformance,
  discoveryConformance,
  latticeConformance,
  samplerConformance,
  streamConformance,
  tenantConformance,
  transportConformance,
} from "../../../simulator/src/conformance/index.ts";
export type {
  ArbiterCase,
  ArbiterStage,
  ArbiterSubject,
  DiscoveryCase,
  DiscoveryStage,
  DiscoverySubject,
  LatticeCase,
  LatticeReplica,
  LatticeSubject,
  SamplerCase,
  SamplerStage,
  SamplerSubject,
  StagedProcess,
  TenantCase,
  TenantSubject,
  TransportCase,
  TransportSubject,
} from "../../../simulator/src/conformance/index.ts";

/**
 * `hearsay/conformance`: test suites for transports, samplers, lattices, arbiters, databases and
 * protocols of your own.
 * @module
 */

/** @tier stable */
export {
  arbiterConformance,
  databaseConformance,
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
  DatabaseCase,
  DatabaseStage,
  DatabaseSubject,
  DiscoveryCase,
  DiscoveryStage,
  DiscoverySubject,
  StagedProcess,
  LatticeCase,
  LatticeReplica,
  LatticeSubject,
  SamplerCase,
  SamplerStage,
  SamplerSubject,
  TenantCase,
  TenantSubject,
  TransportCase,
  TransportSubject,
} from "../../../simulator/src/conformance/index.ts";

/** @tier private For the fuzzer. */
export {
  /** @deprecated Internal. */
  AgreementProtocol,
} from "../coordination/agreement/protocol/index.ts";
/** @tier private For the fuzzer. */
export {
  /** @deprecated Internal. */
  Exits,
} from "../gossip/exits/protocol/index.ts";

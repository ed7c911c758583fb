/**
 * The conformance suites that every implementation of one of the library's interfaces must pass,
 * whether it is built in or your own.
 *
 * The suites need no test runner. Each suite is a list of cases, and each case has a name and a
 * function that throws if the implementation breaks the rule.
 * @module
 */
export { arbiterConformance } from "./arbiter.ts";
export type { ArbiterCase, ArbiterStage, ArbiterSubject } from "./arbiter.ts";
export { discoveryConformance } from "./discovery.ts";
export type {
  DiscoveryCase,
  DiscoveryStage,
  DiscoverySubject,
  StagedProcess,
} from "./discovery.ts";
export { latticeConformance } from "./lattice.ts";
export type { LatticeCase, LatticeReplica, LatticeSubject } from "./lattice.ts";
export { samplerConformance } from "./sampler.ts";
export type { SamplerCase, SamplerStage, SamplerSubject } from "./sampler.ts";
export { tenantConformance } from "./tenant.ts";
export type { TenantCase, TenantSubject } from "./tenant.ts";
export { datagramConformance, streamConformance, transportConformance } from "./transport.ts";
export type { TransportCase, TransportSubject } from "./transport.ts";

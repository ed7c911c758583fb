/**
 * Crowds simulate up to a million nodes, each of which consists only of its tenants.
 * @module
 */
export { Crowd } from "./crowd.ts";
export type { CrowdContext, CrowdOptions } from "./crowd.ts";
export type { CrowdMachine, CrowdMachineContext } from "./crowd-machine.ts";
export type { CrowdCounts, CrowdNetworkOptions } from "./crowd-network.ts";

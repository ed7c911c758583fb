/**
 * Runs one protocol on a fixed topology, without membership: step by step, or in one call.
 * @module
 */
export { ManualNetwork } from "./manual-network.ts";
export type { ManualEffect, ManualNetworkOptions } from "./manual-network.ts";
export { simulateBroadcast } from "./simulate-broadcast.ts";
export type { BroadcastReport, BroadcastSimulation } from "./simulate-broadcast.ts";
export type { TopologyContext } from "./topology.ts";

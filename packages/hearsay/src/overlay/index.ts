/**
 * Overlays: which nodes are linked. Samplers of peers, partial views that maintain themselves,
 * fixed topologies, and measures of their graphs.
 * @module
 */
export type { NeighbourEvent } from "./events.ts";
export * from "./hyparview/index.ts";
export { OnDemandOverlay } from "./on-demand.ts";
export { entryOf } from "./peer-entry.ts";
export type { PeerEntry } from "./peer-entry.ts";
export * from "./random-links/index.ts";
export * from "./sampling/index.ts";
export { Speakers } from "./speakers.ts";

export * from "./research/graph.ts";
export * from "./research/topology/index.ts";

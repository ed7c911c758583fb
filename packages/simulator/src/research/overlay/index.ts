/**
 * Fixed topologies, their samplers, and graph metrics.
 * @module
 */
export * from "./graph.ts";
export * from "./topology/index.ts";

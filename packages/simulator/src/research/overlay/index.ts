/**
 * Fixed topologies, their samplers, and measures of graphs.
 * @module
 */
export * from "./graph.ts";
export * from "./topology/index.ts";

/**
 * Broadcast along a spanning tree and through a coordinator, which the lab compares with gossip.
 * @module
 */
export { Coordinated } from "./coordinated.ts";
export type { CoordinatedOptions } from "./coordinated.ts";
export { branchesOf, SpanningTree } from "./spanning-tree.ts";
export type { SpanningTreeOptions } from "./spanning-tree.ts";
export { resolveTreeConfig, TREE_DEFAULTS } from "./tree-config.ts";
export type { TreeConfig } from "./tree-config.ts";

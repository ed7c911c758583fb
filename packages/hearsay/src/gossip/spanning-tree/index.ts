/**
 * A spanning tree over the links of an overlay.
 * @module
 */
export { SpanningTree } from "./spanning-tree.ts";
export type { Route, TreeEffects, TreeInput } from "./spanning-tree.ts";

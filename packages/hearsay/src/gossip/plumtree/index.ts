/**
 * Plumtree: broadcast along a spanning tree that repairs itself. Start with `plumtree.ts`.
 * @module
 */
export { GOSSIP_PLUMTREE, PLUMTREE_DEFAULTS, resolvePlumtreeConfig } from "./config.ts";
export type { PlumtreeConfig } from "./config.ts";
export { Plumtree } from "./plumtree.ts";
export type { PlumtreeOptions } from "./plumtree.ts";
export { PlumtreeSink } from "./sink.ts";

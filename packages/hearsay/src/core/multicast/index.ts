/**
 * One message to a group of members, with one copy for each and few connections for a node.
 * @module
 */
export * from "./multicast-tree.ts";
export * from "./ring-place.ts";
export * from "./acked-multicasts.ts";

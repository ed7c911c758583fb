/**
 * Multicast sends a message to a group of members, so that each member gets one copy and each node
 * needs few connections.
 * @module
 */
export * from "./multicast-tree.ts";
export * from "./ring-place.ts";
export * from "./acked-multicasts.ts";

/**
 * The part of a gossip node that the handler and the metric bridges use.
 * @module
 */
import type { GossipNode } from "hearsay/gossip";

/** A node created by `createGossip`, with or without custom protocols. */
export type ObservedGossip = Pick<GossipNode, "addressError" | "name" | "state" | "stats">;

/**
 * What the handler and the metric bridges use of a gossip node.
 * @module
 */
import type { GossipNode } from "hearsay/gossip";

/** A node of `createGossip`, with any protocols of your own. */
export type ObservedGossip = Pick<GossipNode, "addressError" | "name" | "state" | "stats">;

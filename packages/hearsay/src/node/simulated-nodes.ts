/**
 * How the simulator takes over `createNode()`, `createGossip()` and `sharedNode()` inside a
 * simulated process.
 * @module
 */
import type { HearsayNode } from "./node.ts";
import type { NodeOptions } from "./options/node-options.ts";
import type { SimulatedGossip } from "../gossip/node/api/simulated-gossip.ts";

/** The value of the global `Symbol.for("hearsay.simulator")` inside a simulated process. */
export interface SimulatedNodes extends SimulatedGossip {
  createNode(options: Partial<NodeOptions>): HearsayNode;
  sharedNode(options?: Partial<NodeOptions>): HearsayNode;
}

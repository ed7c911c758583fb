/**
 * How the simulator takes over `createNode()` and `sharedNode()` inside a simulated process.
 * @module
 */
import type { HearsayNode } from "../node.ts";
import type { NodeOptions } from "../options/node-options.ts";

/** The value of the global `Symbol.for("hearsay.simulator")` inside a simulated process. @internal */
export interface SimulatedNodes {
  createNode(options: Partial<NodeOptions>): HearsayNode;
  sharedNode(options?: Partial<NodeOptions>): HearsayNode;
}

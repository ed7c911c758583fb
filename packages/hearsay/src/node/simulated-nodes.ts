/**
 * How the simulator takes over `createNode()`, `createGossip()` and `sharedNode()` inside a simulated process.
 * @module
 */
import type { Tenant } from "../core/kernel/index.ts";
import type { GossipOptions } from "../gossip/node/api/gossip-options.ts";
import type { GossipNode } from "../gossip/node/api/gossip.ts";
import type { HearsayNode } from "./node.ts";
import type { NodeOptions } from "./options/node-options.ts";

/** The value of the global `Symbol.for("hearsay.simulator")` inside a simulated process. @internal */
export interface SimulatedNodes {
  createNode(options: Partial<NodeOptions>): HearsayNode;
  createGossip<Tenants extends readonly Tenant[]>(
    options: GossipOptions<Tenants>,
  ): GossipNode<Tenants>;
  sharedNode(options?: Partial<NodeOptions>): HearsayNode;
}

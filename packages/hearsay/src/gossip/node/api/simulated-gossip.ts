/**
 * The hook through which the simulator replaces `createGossip()` inside a simulated process.
 * @module
 */
import type { Tenant } from "../../../core/kernel/index.ts";
import type { GossipOptions } from "./gossip-options.ts";
import type { GossipNode } from "./gossip.ts";

/** A part of the global `Symbol.for("hearsay.simulator")` inside a simulated process. */
export interface SimulatedGossip {
  createGossip<Tenants extends readonly Tenant[]>(
    options: GossipOptions<Tenants>,
  ): GossipNode<Tenants>;
}

/**
 * Creates a gossip node in this process, or in the simulated process that is running.
 * @module
 */
import { checkOptions } from "../core/kernel/index.ts";
import type { Tenant } from "../core/kernel/index.ts";
import { GossipNode } from "../api/index.ts";
import type { GossipOptions, SimulatedNodes } from "../api/index.ts";
import { withNetworkDefaults } from "./auto/network-defaults.ts";
import { nodePorts } from "./ports.ts";
import { warnOfWeakSecret } from "./weak-secret.ts";

/** @internal */
export function makeProcessGossip<Tenants extends readonly Tenant[]>(
  options: GossipOptions<Tenants>,
): GossipNode<Tenants> {
  checkOptions(options);
  const simulated: SimulatedNodes | undefined = Reflect.get(
    globalThis,
    Symbol.for("hearsay.simulator"),
  );
  if (simulated !== undefined) return simulated.createGossip(options);
  const gossip = new GossipNode(withNetworkDefaults(options), nodePorts());
  warnOfWeakSecret(options);
  return gossip;
}

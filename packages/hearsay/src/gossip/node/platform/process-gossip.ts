/**
 * Creates a gossip node in this process, or in the simulated process that is running.
 * @module
 */
import { checkOptions } from "../../../core/kernel/index.ts";
import type { Tenant } from "../../../core/kernel/index.ts";
import { GossipNode } from "../api/gossip.ts";
import type { GossipOptions } from "../api/gossip-options.ts";
import type { SimulatedNodes } from "../../../node/simulated-nodes.ts";
import { withNetworkDefaults } from "../../../runtime/platform/network-defaults.ts";
import { nodePorts } from "../../../runtime/platform/ports.ts";
import { warnOfWeakSecret } from "../../../runtime/platform/weak-secret.ts";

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

/**
 * Creates a gossip node in this process, or in the simulated process that is running.
 * @module
 */
import { checkOptions } from "../../../core/kernel/index.ts";
import type { Tenant } from "../../../core/kernel/index.ts";
import { GossipNode } from "../api/gossip.ts";
import type { GossipOptions } from "../api/gossip-options.ts";
import { withProvider } from "../api/gossip-discovery.ts";
import { providerFromText } from "../../../runtime/platform/discovery/provider-text.ts";
import { addressesOf, withNetworkDefaults } from "../../../runtime/platform/network-defaults.ts";
import { withLoopbackSecret } from "../../../runtime/platform/loopback-secret.ts";
import { socketPorts } from "../../../runtime/platform/ports.ts";
import { refuseWeakSecret } from "../../../runtime/platform/weak-secret.ts";
import type { SimulatedGossip } from "../api/simulated-gossip.ts";
import { withSecret } from "../../../runtime/platform/secret-variables.ts";
import { VARIABLES } from "../../../runtime/platform/probes.ts";

export function makeProcessGossip<Tenants extends readonly Tenant[]>(
  options: GossipOptions<Tenants>,
): GossipNode<Tenants> {
  checkOptions(options);
  const simulated: SimulatedGossip | undefined = Reflect.get(
    globalThis,
    Symbol.for("hearsay.simulator"),
  );
  if (simulated !== undefined) return simulated.createGossip(options);
  const secured = withSecret(options, VARIABLES);
  const given = withProvider(secured, (text) => providerFromText(text, "discovery", ""));
  const complete = withNetworkDefaults({ ...given, ...(given.discovery && addressesOf(given)) });
  // The list of seeds decides which address family the node advertises, unless the program has set
  // `advertise`.
  const choice = { isAddressGuessed: given.advertise === undefined };
  refuseWeakSecret(complete.secret);
  return new GossipNode(...withLoopbackSecret(complete, { ...socketPorts(), choice }));
}

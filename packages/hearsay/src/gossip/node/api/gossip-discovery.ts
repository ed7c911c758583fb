/**
 * The option `discovery` of a gossip node, which uses the listed instances as its seeds.
 * @module
 */
import { HearsayError } from "../../../core/kernel/index.ts";
import type { Discovery } from "../../../core/kernel/index.ts";
import { providerOf } from "../../../runtime/options/discovery-options.ts";
import type { DiscoveryOption } from "../../../runtime/options/discovery-options.ts";
import { ENOUGH_INSTANCES } from "../../peer-finder/index.ts";

/**
 * Replaces a string in the option `discovery` with the provider that it names.
 * @param fromText creates one of the platform's providers from a string
 * @throws HearsayError `ERR_OPTION`
 */
export function withProvider<Options extends { readonly discovery?: DiscoveryOption }>(
  options: Options,
  fromText: (text: string) => Discovery,
): Options {
  const { discovery } = options;
  if (discovery === "auto" || discovery === "local") throw registryRefused(`"${discovery}"`);
  if (typeof discovery !== "string") return options;
  return { ...options, discovery: fromText(discovery) };
}

/** @throws HearsayError `ERR_OPTION` */
export function checkGossipDiscovery(given: DiscoveryOption): Discovery {
  const provider = providerOf(given);
  if (provider.isRegistry === true) throw registryRefused(provider.name);
  return {
    name: provider.name,
    listsAll: provider.listsAll === true,
    find: (query) => provider.find({ ...query, enough: ENOUGH_INSTANCES }),
    withdraw: (query) => provider.withdraw?.(query),
  };
}

function registryRefused(received: string): HearsayError {
  const expected = "DNS, Kubernetes, a file, a list or a function";
  const message = `discovery: expected ${expected}, got ${received}, which relies on a registry. A registry is a member list that every node renews and reads, and a gossip node keeps no member list. Use a provider such as "dns:app.internal", or seeds`;
  return new HearsayError("ERR_OPTION", message, { option: "discovery", expected, received });
}

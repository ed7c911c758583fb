/**
 * For a name with both IPv4 and IPv6 addresses, omits the addresses at which a node cannot find a
 * peer. A starting node would otherwise wait for them, as it does for any instance that may be
 * running.
 * @see docs/internals/discovery.md#names-with-both-ip-families
 * @module
 */
import net from "node:net";
import { addressHost, addressPort, RESPONSE_MS } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import { isLoopbackAddress } from "../discovery/address-guard.ts";
import { ownHosts } from "./networks.ts";
import { familyOf, isDualStack } from "./socket-address.ts";
import { systemCode } from "./socket-error.ts";

/**
 * Matches fe80::/10. A connection to such an address needs a zone ID, which a node's addresses do
 * not have.
 */
const LINK_LOCAL = /^fe[89ab][\da-f]:/iu;

/**
 * Omits the IPv6 addresses for which this host has no source address. A name without an IPv4
 * address keeps them, because they are the only sign of its instances.
 * @param ips all addresses of one name
 */
export function withoutUnusableIpv6(ips: readonly string[]): string[] {
  const own = ips.some(isIpv6) && !ips.every(isIpv6) ? ownHosts() : undefined;
  if (own === undefined) return [...ips];
  const hasNetwork = own.some((ip) => isIpv6(ip) && ip !== "::1" && !LINK_LOCAL.test(ip));
  const isUsable = (ip: string): boolean =>
    ip === "::1" ? own.includes(ip) : hasNetwork && !LINK_LOCAL.test(ip);
  return ips.filter((ip) => !isIpv6(ip) || isUsable(ip));
}

/**
 * If a name resolves to this node, and the node listens on only one IP family, omits this host's
 * addresses of the other family. An address is omitted only if it refuses a connection, because
 * another node may listen there.
 * @param addresses all addresses of one name
 * @param bound where the node listens, which may be a wildcard
 */
export async function withoutOwnAliases(
  addresses: readonly Address[],
  bound: Address | undefined,
): Promise<readonly Address[]> {
  if (bound === undefined || isDualStack(bound, {}) || addresses.length < 2) return addresses;
  const atPort = addresses.filter((one) => addressPort(one) === addressPort(bound));
  const others = atPort.filter((one) => familyOf(one) !== familyOf(bound));
  if (others.length === 0) return addresses;
  const own = ownHosts() ?? [];
  const isLocal = (one: Address): boolean =>
    isLoopbackAddress(one) || own.includes(addressHost(one));
  const isThisNode = (one: Address): boolean =>
    one === bound || (addressHost(bound) === "0.0.0.0" && familyOf(one) === 4 && isLocal(one));
  if (!atPort.some(isThisNode)) return addresses;
  const local = others.filter(isLocal);
  const refusals = await Promise.all(local.map(refuses));
  return addresses.filter((one) => refusals[local.indexOf(one)] !== true);
}

function isIpv6(ip: string): boolean {
  return ip.includes(":");
}

function refuses(address: Address): Promise<boolean> {
  const [host, port] = [addressHost(address), addressPort(address)];
  const socket = net.connect({ host, port, timeout: RESPONSE_MS });
  return new Promise<boolean>((resolve) => {
    socket.on("error", (error) => resolve(systemCode(error) === "ECONNREFUSED"));
    socket.on("connect", () => resolve(false));
    socket.on("timeout", () => resolve(false));
  }).finally(() => socket.destroy());
}

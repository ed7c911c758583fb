/**
 * Chooses the address to advertise if a socket listens on all addresses of a machine.
 * @module
 */
import os from "node:os";
import { addressBytes, addressPort } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import { defaultInterface } from "./default-route.ts";
import { familyOf, toAddress } from "./socket-address.ts";
import type { Family } from "./socket-address.ts";
import { essential } from "./essentials.ts";
import { visibleInterfaces } from "./probes.ts";
import type { Interfaces } from "./probes.ts";

/** The chosen address, and the other candidates. */
export interface AdvertisedAddress {
  readonly address: Address;
  /** The machine's other addresses that could be advertised instead. */
  readonly others: readonly Address[];
}

/**
 * The interfaces of a machine's internal networks for containers and virtual machines. Different
 * machines may have the same address on such a network.
 */
const VIRTUAL_INTERFACES =
  /^(?:docker|br-|virbr|veth|lxc|lxd|podman|cni|flannel|cali|cilium|weave|kube|nodelocaldns|vmnet|vboxnet|vEthernet \((?:WSL|Default Switch|nat))/u;

/** An address of this machine that other machines may be able to reach. */
export interface RankedAddress {
  readonly address: Address;
  readonly interfaceName: string;
  readonly isPrivate: boolean;
  /** Whether the interface is a bridge for this machine's containers or virtual machines. */
  readonly isVirtual: boolean;
}

/**
 * Chooses the address to advertise for a socket that is bound to `bound`. The result is `bound`
 * itself, unless that is a wildcard (`0.0.0.0`, `::`). For a wildcard, it is an address of the same
 * family, in this order of preference:
 *
 *     1  a private address on the interface of the default route
 *     2  a private address on any other interface
 *     3  a public address on the interface of the default route
 *     4  a public address on any other interface
 *     5  an address on a bridge for containers or virtual machines
 *     6  the loopback address, which only this machine can reach
 *
 * Link-local addresses are ignored. memberlist uses only private addresses.
 *
 * Behind NAT, none of these addresses is correct, so you must set the address yourself.
 */
export function chooseAddress(
  bound: Address,
  interfaces: Interfaces = visibleInterfaces(),
  routed: string | undefined = defaultInterface(familyOf(bound)),
): AdvertisedAddress {
  if (!isWildcard(bound)) return { address: bound, others: [] };
  const family = familyOf(bound);
  const port = addressPort(bound);
  const [first, ...others] = rankedAddresses(family, port, interfaces, routed);
  if (first === undefined && family === 6) {
    // `[::]` serves IPv4 too.
    const other = chooseAddress(`0.0.0.0:${port}` as Address, interfaces);
    if (!other.address.startsWith("127.")) return other;
  }
  const loopback = toAddress(family === 4 ? "127.0.0.1" : "::1", port) as Address;
  return { address: first?.address ?? loopback, others: others.map(({ address }) => address) };
}

/** Returns the machine's addresses of one family, in `chooseAddress`'s order of preference. */
export function rankedAddresses(
  family: Family,
  port: number,
  interfaces: Interfaces = visibleInterfaces(),
  routed: string | undefined = defaultInterface(family),
): RankedAddress[] {
  const rankOf = ({ interfaceName, isPrivate, isVirtual }: RankedAddress): number =>
    isVirtual ? 5 : (isPrivate ? 1 : 3) + (interfaceName === routed ? 0 : 1);
  return Object.entries(interfaces)
    .flatMap(([interfaceName, infos = []]) => {
      const isVirtual = interfaceName !== routed && VIRTUAL_INTERFACES.test(interfaceName);
      return infos.flatMap(({ address: ip, internal }): RankedAddress[] => {
        const address = internal ? undefined : toAddress(ip, port);
        if (address === undefined || familyOf(address) !== family) return [];
        const scope = scopeOf(addressBytes(address));
        if (scope === "link") return [];
        return [{ address, interfaceName, isPrivate: scope === "private", isVirtual }];
      });
    })
    .toSorted((a, b) => rankOf(a) - rankOf(b));
}

/**
 * Like `chooseAddress`, but returns only the chosen address.
 * @throws HearsayError `ERR_PLATFORM` for a wildcard, if the system refuses to list its interfaces
 */
export function advertisableAddress(
  bound: Address,
  interfaces: Interfaces = isWildcard(bound) ? requiredInterfaces() : {},
): Address {
  return chooseAddress(bound, interfaces).address;
}

function isWildcard(address: Address): boolean {
  return addressBytes(address).every((byte) => byte === 0);
}

/**
 * Throws if the interfaces cannot be listed, because falling back to loopback would silently hide
 * the node from other machines.
 */
function requiredInterfaces(): Interfaces {
  return essential(
    "to choose its address, the node needs the list of network interfaces",
    "Set the option `advertise`, or bind to one address. Under systemd, you can instead add AF_NETLINK to RestrictAddressFamilies",
    () => os.networkInterfaces(),
  );
}

/**
 * The ranges of RFC 1918, RFC 6598 (shared) and RFC 4193 (unique local) are private. The range of
 * RFC 3927 and fe80::/10 are link-local.
 */
function scopeOf(ip: Uint8Array): "private" | "public" | "link" {
  const [a = 0, b = 0] = ip;
  if (ip.length === 16) {
    if (a === 0xfe && (b & 0xc0) === 0x80) return "link";
    return (a & 0xfe) === 0xfc ? "private" : "public";
  }
  if (a === 169 && b === 254) return "link";
  const is172 = a === 172 && b >= 16 && b < 32;
  const shared = a === 100 && b >= 64 && b < 128;
  return a === 10 || is172 || shared || (a === 192 && b === 168) ? "private" : "public";
}

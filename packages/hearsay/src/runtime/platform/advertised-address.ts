/**
 * The address to announce if a socket listens on all addresses of a machine.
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

/** The chosen address, and the candidates. */
export interface AdvertisedAddress {
  readonly address: Address;
  /** Other addresses of the machine that might have been meant. */
  readonly others: readonly Address[];
}

/** Networks inside of a machine, for its containers and virtual machines: each machine may have the same address there. */
const VIRTUAL_INTERFACES =
  /^(?:docker|br-|virbr|veth|lxc|lxd|podman|cni|flannel|cali|cilium|weave|kube|nodelocaldns|vmnet|vboxnet|vEthernet \((?:WSL|Default Switch|nat))/u;

/** An address of this machine that others may reach. */
export interface RankedAddress {
  readonly address: Address;
  readonly interfaceName: string;
  readonly isPrivate: boolean;
  /** Whether the interface is a bridge for this machine's containers or virtual machines. */
  readonly isVirtual: boolean;
}

/**
 * Chooses the address to announce for a socket bound to `bound`: that address itself, unless it is
 * a wildcard (`0.0.0.0`, `::`). Then, of the same family:
 *
 *     1  private, on the interface of the default route        4  public, on any other
 *     2  private, on any other                                 5  on a bridge for containers or virtual machines
 *     3  public, on the interface of the default route         6  loopback: only this machine can reach it
 *
 * Link-local addresses do not count. memberlist only uses private addresses.
 *
 * Gotchas: behind address translation none of them is right: give the address yourself there.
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

/** The machine's addresses of one family, in the order of `chooseAddress`. */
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
 * The address alone: see `chooseAddress`.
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

/** A fallback to loopback would silently hide the node from other machines. */
function requiredInterfaces(): Interfaces {
  return essential(
    "to choose its address, the node needs the list of network interfaces",
    "Set the option `advertise`, or bind to one address. Under systemd, you can instead add AF_NETLINK to RestrictAddressFamilies",
    () => os.networkInterfaces(),
  );
}

/** RFC 1918, 6598 (shared), 4193 (unique local) are private; 3927 and fe80::/10 are link-local. */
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

/**
 * The address to announce if a socket listens on all addresses of a machine.
 * @module
 */
import { addressBytes, addressPort } from "../core/kernel/index.ts";
import type { Address } from "../core/kernel/index.ts";
import { os } from "./builtins.ts";
import { defaultInterface } from "./default-route.ts";
import { familyOf, toAddress } from "./socket-address.ts";

/**
 * The used fields of `os.networkInterfaces()`. Programs without `@types/node` lack Node's own type.
 */
type Interfaces = Readonly<
  Record<string, readonly { readonly address: string; readonly internal: boolean }[] | undefined>
>;

/** The chosen address, and the candidates. */
export interface AdvertisedAddress {
  readonly address: Address;
  /** Other addresses of the machine that might have been meant. */
  readonly others: readonly Address[];
}

/** Networks inside of a machine, for its containers and virtual machines: each machine may have the same address there. */
const VIRTUAL_INTERFACES =
  /^(?:docker|br-|virbr|veth|lxc|lxd|podman|cni|flannel|cali|cilium|weave|kube|nodelocaldns|vmnet|vboxnet|vEthernet \((?:WSL|Default Switch|nat))/u;

interface Candidate {
  readonly address: Address;
  readonly rank: number;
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
  interfaces: Interfaces = os().networkInterfaces(),
  routed: string | undefined = defaultInterface(familyOf(bound)),
): AdvertisedAddress {
  if (addressBytes(bound).some((byte) => byte !== 0)) return { address: bound, others: [] };
  const family = familyOf(bound);
  const port = addressPort(bound);
  const candidates = Object.entries(interfaces)
    .flatMap(([name, infos = []]) => {
      return infos.map(({ address, internal }): Candidate | undefined => {
        const candidate = internal ? undefined : toAddress(address, port);
        if (candidate === undefined || familyOf(candidate) !== family) return undefined;
        const scope = scopeOf(addressBytes(candidate));
        if (scope === "link") return undefined;
        const isRouted = name === routed;
        if (!isRouted && VIRTUAL_INTERFACES.test(name)) return { address: candidate, rank: 5 };
        return { address: candidate, rank: (scope === "private" ? 1 : 3) + (isRouted ? 0 : 1) };
      });
    })
    .filter((candidate) => candidate !== undefined)
    .toSorted((a, b) => a.rank - b.rank);
  const [first, ...others] = candidates;
  if (first === undefined && family === 6) {
    // `[::]` serves IPv4 too.
    const other = chooseAddress(`0.0.0.0:${port}` as Address, interfaces);
    if (!other.address.startsWith("127.")) return other;
  }
  const loopback = toAddress(family === 4 ? "127.0.0.1" : "::1", port) as Address;
  return { address: first?.address ?? loopback, others: others.map(({ address }) => address) };
}

/** The address alone: see `chooseAddress`. */
export function advertisableAddress(
  bound: Address,
  interfaces: Interfaces = os().networkInterfaces(),
): Address {
  return chooseAddress(bound, interfaces).address;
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

/**
 * Reads this machine's networks and routes, from which a node chooses its address.
 * @see docs/internals/discovery.md#choosing-the-address
 * @module
 */
import dgram from "node:dgram";
import fs from "node:fs";
import { addressHost, addressPort, parseIp } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import type { HostNetworks } from "../host/networks.ts";
import { rankedAddresses } from "./advertised-address.ts";
import type { RankedAddress } from "./advertised-address.ts";
import { maxDatagramBytes } from "./network.ts";
import { familyOf, toAddress } from "./socket-address.ts";
import type { Family } from "./socket-address.ts";
import { isVisible, visibleHostname, visibleInterfaces } from "./probes.ts";

/**
 * Returns the networks of this machine, or `undefined` if a node that binds `host` has no choice of
 * address.
 * @param guess the address that the node would advertise without further information
 */
export function hostNetworks(host: string, guess: Address | undefined): HostNetworks | undefined {
  const ip = parseIp(host);
  if (ip === undefined || ip.some((byte) => byte !== 0)) return undefined;
  // `[::]` serves IPv4 too.
  const families: Family[] =
    ip.length === 4 ? [4] : guess && familyOf(guess) === 4 ? [4, 6] : [6, 4];
  const candidates = families.flatMap((family) => rankedAddresses(family, 0));
  const [best] = candidates;
  if (best === undefined || candidates.length === 1) return undefined;
  const rivals = candidates.filter(({ address, isVirtual }) => {
    return !isVirtual && familyOf(address) === familyOf(best.address);
  });
  const named = namedAfterHost(rivals);
  const first = named[0] ?? best;
  const possible = named.length > 0 && isVisible("/.dockerenv") ? named : rivals;
  const others = candidates.filter((candidate) => candidate !== first);
  return {
    addresses: [first.address, ...others.map(({ address }) => address)],
    isAmbiguous: possible.some(({ interfaceName }) => interfaceName !== first.interfaceName),
    sourceFor,
    maxPacketBytes: maxDatagramBytes,
  };
}

/** The IP addresses of this machine, or `undefined` if the system does not list them. */
export function ownHosts(): string[] | undefined {
  const infos = Object.values(visibleInterfaces()).flatMap((all = []) => all);
  const hosts = infos.flatMap(({ address }) => toAddress(address, 0) ?? []).map(addressHost);
  return hosts.length > 0 ? hosts : undefined;
}

/**
 * Returns the candidates that `/etc/hosts` lists for the host name. Docker maps the host name to a
 * container's addresses in its own networks, but not to its addresses in Swarm's `ingress` and
 * `docker_gwbridge` networks, which block traffic between tasks.
 * @see moby, libnetwork/endpoint.go, `doUpdateHostsFile`
 */
function namedAfterHost(candidates: readonly RankedAddress[]): RankedAddress[] {
  let hosts: string;
  try {
    hosts = fs.readFileSync("/etc/hosts", "latin1");
  } catch {
    return [];
  }
  const name = visibleHostname();
  const ips = hosts.split("\n").flatMap((line) => {
    const [ip = "", ...names] = line.replace(/#.*/u, "").trim().split(/\s+/u);
    return names.includes(name) ? [toAddress(ip, 0)] : [];
  });
  const named = new Set(ips);
  return candidates.filter(({ address, isPrivate }) => isPrivate && named.has(address));
}

/** Connecting a UDP socket makes the kernel choose a route, and sends no packet. */
function sourceFor(peer: Address): Promise<Address | undefined> {
  const socket = dgram.createSocket(familyOf(peer) === 4 ? "udp4" : "udp6");
  return new Promise<Address | undefined>((resolve) => {
    socket.on("error", () => resolve(undefined));
    socket.on("connect", () => resolve(toAddress(socket.address().address, 0)));
    // Without `exclusive`, a `node:cluster` worker would share a socket of its primary process.
    socket.bind({ port: 0, exclusive: true }, () => {
      socket.connect(addressPort(peer), addressHost(peer));
    });
  }).finally(() => socket.close());
}

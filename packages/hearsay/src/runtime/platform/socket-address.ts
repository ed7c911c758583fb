/**
 * Converts between hearsay's address strings and the hosts and ports that sockets use.
 *
 * Zone IDs ("fe80::1%eth0") cannot be sent on the wire, and mean nothing on another machine. They
 * are removed from addresses that the system reports, and refused in bind addresses. Packets from
 * link-local IPv6 addresses therefore arrive but cannot be answered, so a cluster needs
 * unique-local or global addresses.
 * @module
 */
import { addressHost, formatAddress, parseIp } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import { isLoopbackAddress } from "../discovery/address-guard.ts";

export type Family = 4 | 6;

export function familyOf(address: Address): Family {
  return address.charCodeAt(0) === 0x5b ? 6 : 4;
}

/**
 * Returns the canonical address for a `host` and `port` that the system has reported, or
 * `undefined` if the host is not an IP address.
 */
export function toAddress(host: string, port: number): Address | undefined {
  const last = host.length - 1;
  const slot = (port + host.charCodeAt(last) + 10 * host.charCodeAt(last - 1)) & (SOURCE_SLOTS - 1);
  const recent = recentSources[slot];
  if (recent?.port === port && recent.host === host) return recent.address;
  const address = formatSource(host, port);
  recentSources[slot] = { host, port, address };
  return address;
}

interface Source {
  readonly host: string;
  readonly port: number;
  readonly address: Address | undefined;
}

/** This must be a power of two. */
const SOURCE_SLOTS = 256;
/**
 * A cache of recent source addresses. Each source is looked up in the peer table, which would have
 * to flatten and hash a newly built string every time.
 */
const recentSources = Array.from<Source | undefined>({ length: SOURCE_SLOTS });

function formatSource(host: string, port: number): Address | undefined {
  // IPv4 has only one spelling. The system's spelling of IPv6 does not always follow RFC 5952.
  if (!host.includes(":")) return `${host}:${port}` as Address;
  const canonical = canonicalHosts.get(host) ?? learnHost(host);
  return canonical === undefined ? undefined : (`${canonical}:${port}` as Address);
}

/**
 * The number of IPv6 hosts whose canonical form is cached, which is more than a typical cluster
 * has. Parsing the host for each datagram would cost half as much as receiving the datagram.
 */
const CACHED_HOSTS = 4_096;
/** Maps the system's spelling of an IPv6 host to the canonical spelling, including the brackets. */
const canonicalHosts = new Map<string, string>();

function learnHost(host: string): string | undefined {
  const zone = host.indexOf("%");
  const ip = parseIp(zone < 0 ? host : host.slice(0, zone));
  const address = ip === undefined ? undefined : formatAddress(ip, 0);
  if (address === undefined) return undefined;
  const canonical = address.slice(0, address.lastIndexOf(":"));
  if (canonicalHosts.size >= CACHED_HOSTS) canonicalHosts.clear();
  canonicalHosts.set(host, canonical);
  return canonical;
}

/**
 * Returns the host of `to` in the form that a socket of this family accepts, or `undefined` if the
 * socket cannot reach it.
 */
export function socketHost(to: Address, family: Family, isDual = false): string | undefined {
  if (familyOf(to) === family) return addressHost(to);
  return isDual ? `::ffff:${addressHost(to)}` : undefined;
}

/**
 * Binding to one of these addresses before connecting would not change the source address, but
 * would reserve a local port for each connection.
 */
const DEFAULT_SOURCES: ReadonlySet<string> = new Set(["0.0.0.0", "::", "127.0.0.1", "::1"]);

/**
 * Returns the source address for a connection from a node at `bound`, or `undefined` to let the
 * system choose. Some systems cannot connect a loopback address with another address, and no system
 * connects across IP families.
 */
export function sourceHost(bound: Address, to: Address): string | undefined {
  const host = addressHost(bound);
  if (DEFAULT_SOURCES.has(host) || familyOf(bound) !== familyOf(to)) return undefined;
  return isLoopbackAddress(bound) === isLoopbackAddress(to) ? host : undefined;
}

/** Whether a socket that is bound to this address serves both families. */
export function isDualStack(bound: Address, { ipv6Only }: { ipv6Only?: boolean }): boolean {
  return bound.startsWith("[::]:") && ipv6Only !== true;
}

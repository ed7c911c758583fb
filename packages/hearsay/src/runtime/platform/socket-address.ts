/**
 * Between addresses as text and addresses as sockets take them.
 *
 * Zone ids ("fe80::1%eth0") have no place on the wire and no meaning on another machine: they are
 * removed from addresses that the system reports, and refused in bound ones. So packets from
 * link-local IPv6 addresses arrive but cannot be answered; a cluster needs unique-local or global
 * ones.
 * @module
 */
import { addressHost, formatAddress, parseIp } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import { isLoopbackAddress } from "../discovery/address-guard.ts";

export type Family = 4 | 6;

export function familyOf(address: Address): Family {
  return address.charCodeAt(0) === 0x5b ? 6 : 4;
}

/** Canonical address of what the system calls `host` and `port`; `undefined` if it is no IP. */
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

/** A power of two. */
const SOURCE_SLOTS = 256;
/** Each source is looked up in the peer table, which must flatten and hash a new string first. */
const recentSources = Array.from<Source | undefined>({ length: SOURCE_SLOTS });

function formatSource(host: string, port: number): Address | undefined {
  // IPv4 has only one spelling. The system's spelling of IPv6 does not always follow RFC 5952.
  if (!host.includes(":")) return `${host}:${port}` as Address;
  const canonical = canonicalHosts.get(host) ?? learnHost(host);
  return canonical === undefined ? undefined : (`${canonical}:${port}` as Address);
}

/**
 * Peers whose IPv6 text is remembered; parsing it for each datagram costs half as much as its
 * receipt. More than a usual cluster has.
 */
const CACHED_HOSTS = 4_096;
/** From the system's text to ours, brackets included. */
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

/** The host of `to` as a socket of this family takes it, or `undefined` if it cannot. */
export function socketHost(to: Address, family: Family, isDual = false): string | undefined {
  if (familyOf(to) === family) return addressHost(to);
  return isDual ? `::ffff:${addressHost(to)}` : undefined;
}

/** Binding these before a connect would change nothing, but would take a local port for each connection. */
const DEFAULT_SOURCES: ReadonlySet<string> = new Set(["0.0.0.0", "::", "127.0.0.1", "::1"]);

/**
 * The source address of a connection from a node at `bound`, or `undefined` to let the system choose.
 * Not every system connects between loopback and another address, and none connects across families.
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

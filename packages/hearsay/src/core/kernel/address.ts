/**
 * Represents addresses as canonical strings.
 *
 *     4 bytes   "127.0.0.1:7946"
 *     16 bytes  "[fd00::1:2]:7946"      RFC 5952
 *
 * Each address has exactly one string form. For example, the IPv4-mapped address `::ffff:127.0.0.1`
 * is written as the plain IPv4 address. The strings can be compared, used as keys of a `Map`, and
 * printed. They are converted to bytes only when a message is encoded. A member's address is
 * gossiped with the same bytes that the member sent, because memberlist treats the 4-byte form and
 * the 16-byte form as different addresses.
 * @module
 */
import type { Brand } from "./brand.ts";
import { HearsayError } from "./errors.ts";

/**
 * An `ip:port` string in canonical form. Only `parseAddress` and `formatAddress` create such
 * strings.
 */
export type Address = Brand<string, "Address">;

/** Ports have 16 bits. */
const MAX_PORT = 65535;

/** Formats an IP address of 4 or 16 bytes and a port. Returns `undefined` for any other length. */
export function formatAddress(ip: Uint8Array, port: number): Address | undefined {
  if (ip.length === 4) return `${ip[0]}.${ip[1]}.${ip[2]}.${ip[3]}:${port}` as Address;
  if (ip.length !== 16) return undefined;
  const short = shortIp(ip);
  return short === ip ? (`[${formatIpv6(ip)}]:${port}` as Address) : formatAddress(short, port);
}

/** Prefix of an IPv4-mapped IPv6 address (RFC 4291 §2.5.5.2). */
const MAPPED_PREFIX = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff];

/** Returns the 4-byte form of an IPv4-mapped address. Any other address is returned unchanged. */
export function shortIp(ip: Uint8Array): Uint8Array {
  const isMapped = ip.length === 16 && MAPPED_PREFIX.every((byte, i) => byte === ip[i]);
  return isMapped ? ip.subarray(MAPPED_PREFIX.length) : ip;
}

/**
 * Parses `1.2.3.4:80` or `[::1]:80`. It does not resolve host names.
 * @throws HearsayError `ERR_ADDRESS`
 */
export function parseAddress(text: string): Address {
  const split = splitHostPort(text);
  const ip = split === undefined ? undefined : parseIp(split.host);
  const address = ip === undefined ? undefined : formatAddress(ip, split?.port ?? 0);
  if (address === undefined) {
    const expected = "an IP address with a port, such as 127.0.0.1:7946 or [::1]:7946";
    throw new HearsayError("ERR_ADDRESS", `expected ${expected}, got ${JSON.stringify(text)}`, {
      expected,
      received: text,
    });
  }
  return address;
}

/** Returns the 4 or 16 bytes of the IP address. */
export function addressBytes(address: Address): Uint8Array {
  return parseIp(addressHost(address)) ?? new Uint8Array(0);
}

/** An address in its wire form. The object is shared: do not change it. */
export interface AddressParts {
  /** The IP address, as 4 or 16 bytes. */
  readonly ip: Uint8Array;
  readonly port: number;
}

/** An address as messages contain it: the bytes of the IP address, and the port. */
export function addressParts(address: Address): AddressParts {
  return { ip: addressBytes(address), port: addressPort(address) };
}

/** Whether `ip` and `port` equal `parts`. */
export function isNamed(parts: AddressParts, ip: Uint8Array, port: number): boolean {
  if (parts.port !== port || parts.ip.length !== ip.length) return false;
  if (parts.ip === ip) return true;
  for (let i = 0; i < ip.length; i++) if (parts.ip[i] !== ip[i]) return false;
  return true;
}

/** The IP address without brackets, in the form that sockets accept. */
export function addressHost(address: Address): string {
  const colon = lastColon(address);
  return address.charCodeAt(0) === 0x5b ? address.slice(1, colon - 1) : address.slice(0, colon);
}

/** The port of an address. */
export function addressPort(address: Address): number {
  let port = 0;
  for (let i = lastColon(address) + 1; i < address.length; i++) {
    port = 10 * port + address.charCodeAt(i) - 0x30;
  }
  return port;
}

/**
 * Returns the index of the last colon. This runs for each datagram, so it avoids `lastIndexOf`,
 * which is a call into the engine's runtime.
 */
function lastColon(address: Address): number {
  let at = address.length - 1;
  while (at >= 0 && address.charCodeAt(at) !== 0x3a) at--;
  return at;
}

/** A host and a port, as a user writes them. */
export interface HostPort {
  readonly host: string;
  /** `undefined` if the string has no port. */
  readonly port: number | undefined;
}

/**
 * The system's resolver reads such a host as an IPv4 address: 7946 as 0.0.31.10, and 10.0.1 as
 * 10.0.0.1. Twelve digits are a name, because one in 280 Docker containers has such an ID.
 */
const NUMERIC_HOST = /^(?!\d{12}$)(?:(?:\d+|0x[\da-f]+)(?:\.|$))+$/i;

/**
 * Splits `host`, `host:port`, `[v6]`, `[v6]:port` or a bare IPv6 address. Returns `undefined` for
 * any other string, and for a host that consists of numbers but is not an IPv4 address.
 */
export function splitHostPort(text: string): HostPort | undefined {
  const bracketed = /^\[([^\]]+)\](?::(\d{1,5}))?$/.exec(text);
  const plain = /^([^:[\]\s]+)(?::(\d{1,5}))?$/.exec(text);
  const match = bracketed ?? plain;
  if (match === null)
    return parseIpv6(text) === undefined ? undefined : { host: text, port: undefined };
  const port = match[2] === undefined ? undefined : Number(match[2]);
  if (port !== undefined && port > MAX_PORT) return undefined;
  const host = match[1] as string;
  return NUMERIC_HOST.test(host) && parseIpv4(host) === undefined ? undefined : { host, port };
}

/** Parses an IPv4 or IPv6 address into bytes. Returns `undefined` if the string is neither. */
export function parseIp(text: string): Uint8Array | undefined {
  return text.includes(":") ? parseIpv6(text) : parseIpv4(text);
}

function parseIpv4(text: string): Uint8Array | undefined {
  const parts = text.split(".");
  if (parts.length !== 4) return undefined;
  const bytes = new Uint8Array(4);
  for (const [i, part] of parts.entries()) {
    if (!/^(0|[1-9]\d{0,2})$/.test(part) || Number(part) > 255) return undefined;
    bytes[i] = Number(part);
  }
  return bytes;
}

function parseIpv6(text: string): Uint8Array | undefined {
  const halves = text.split("::");
  if (halves.length > 2) return undefined;
  const head = parseGroups(halves[0] as string);
  const tail = halves.length === 2 ? parseGroups(halves[1] as string) : [];
  if (head === undefined || tail === undefined) return undefined;
  const missing = 8 - head.length - tail.length;
  if (halves.length === 2 ? missing < 1 : missing !== 0) return undefined;
  const groups = [...head, ...Array.from({ length: missing }, () => 0), ...tail];
  const bytes = new Uint8Array(16);
  for (const [i, group] of groups.entries()) {
    bytes[2 * i] = group >> 8;
    bytes[2 * i + 1] = group & 0xff;
  }
  return bytes;
}

/** Parses the 16-bit groups on one side of `::`. The last part may be a dotted IPv4 address. */
function parseGroups(text: string): number[] | undefined {
  if (text === "") return [];
  const groups: number[] = [];
  const parts = text.split(":");
  for (const [i, part] of parts.entries()) {
    const ipv4 = i === parts.length - 1 && part.includes(".") ? parseIpv4(part) : undefined;
    if (ipv4 !== undefined) {
      groups.push(((ipv4[0] as number) << 8) | (ipv4[1] as number));
      groups.push(((ipv4[2] as number) << 8) | (ipv4[3] as number));
    } else if (/^[0-9a-fA-F]{1,4}$/.test(part)) {
      groups.push(Number.parseInt(part, 16));
    } else return undefined;
  }
  return groups;
}

/**
 * Formats an address according to RFC 5952: in lower case, without leading zeros, and with `::` for
 * the longest sequence of two or more zero groups.
 */
function formatIpv6(bytes: Uint8Array): string {
  const groups = Array.from({ length: 8 }, (_, i) => {
    return ((bytes[2 * i] as number) << 8) | (bytes[2 * i + 1] as number);
  });
  let bestStart = -1;
  let bestLength = 1;
  for (let start = 0; start < 8; start++) {
    let end = start;
    while (end < 8 && groups[end] === 0) end++;
    if (end - start > bestLength) [bestStart, bestLength] = [start, end - start];
  }
  const hex = groups.map((group) => group.toString(16));
  if (bestStart < 0) return hex.join(":");
  return `${hex.slice(0, bestStart).join(":")}::${hex.slice(bestStart + bestLength).join(":")}`;
}

/**
 * Ranges of IP addresses, as `10.0.0.0/8` or `fd00::/8` (RFC 4632, RFC 4291 §2.3).
 * @module
 */
import { addressBytes, parseIp, shortIp } from "./address.ts";
import type { Address } from "./address.ts";

/** A range of IP addresses. */
export interface AddressRange {
  readonly ip: Uint8Array;
  readonly prefixBits: number;
}

/**
 * Parses a range in CIDR notation, or returns `undefined` if the string is not a range. Bits after
 * the prefix are ignored, as in Go. `::ffff:10.0.0.0/104` is read as `10.0.0.0/8`.
 */
export function parseCidr(text: string): AddressRange | undefined {
  const match = /^([^/]+)\/(\d{1,3})$/.exec(text);
  const ip = match === null ? undefined : parseIp(match[1] as string);
  const prefixBits = Number(match?.[2]);
  if (ip === undefined || prefixBits > 8 * ip.length) return undefined;
  const short = shortIp(ip);
  const skippedBits = 8 * (ip.length - short.length);
  if (prefixBits < skippedBits) return { ip, prefixBits };
  return { ip: short, prefixBits: prefixBits - skippedBits };
}

/** Whether the IP of `address` lies in one of the ranges. */
export function isWithin(address: Address, ranges: readonly AddressRange[]): boolean {
  const ip = addressBytes(address);
  return ranges.some((range) => contains(range, ip));
}

function contains({ ip: base, prefixBits }: AddressRange, ip: Uint8Array): boolean {
  if (base.length !== ip.length) return false;
  const whole = prefixBits >> 3;
  for (let i = 0; i < whole; i++) if (base[i] !== ip[i]) return false;
  const mask = 0xff00 >> (prefixBits & 7);
  return (((base[whole] ?? 0) ^ (ip[whole] ?? 0)) & mask & 0xff) === 0;
}

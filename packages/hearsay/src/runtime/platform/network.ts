/**
 * Reads the network interfaces, in order to choose the bind address and the packet size.
 * @module
 */
import fs from "node:fs";
import { addressHost, parseIp, splitHostPort } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import { chooseAddress } from "./advertised-address.ts";
import { familyOf, toAddress } from "./socket-address.ts";
import type { Family } from "./socket-address.ts";
import { visibleInterfaces } from "./probes.ts";

/** The combined size of the IP and UDP headers for each IP family. */
const HEADER_BYTES = { 4: 28, 6: 48 } as const;

/**
 * Every IPv4 host accepts 576 bytes (RFC 791), of which the headers take 28. If the MTU is smaller
 * than that, packets are fragmented.
 */
const MIN_PAYLOAD_BYTES = 548;

/** Returns the address of this family that other machines may be able to reach, with port 0. */
export function outerAddress(family: Family): Address | undefined {
  const { address } = chooseAddress((family === 4 ? "0.0.0.0:0" : "[::]:0") as Address);
  return familyOf(address) === family && !isLoopback(address) ? address : undefined;
}

/** Whether this `host[:port]` is a loopback address. */
export function isLoopback(text: string): boolean {
  const ip = parseIp(splitHostPort(text)?.host ?? "");
  if (ip?.length === 4) return ip[0] === 127;
  return ip?.every((byte, i) => byte === (i === 15 ? 1 : 0)) === true;
}

/**
 * Returns the size of the largest datagram that can be sent from this address without
 * fragmentation, or `undefined` if the system does not report the MTU.
 */
export function maxDatagramBytes(address: Address): number | undefined {
  const host = addressHost(address);
  const [name] =
    Object.entries(visibleInterfaces()).find(([, infos = []]) => {
      return infos.some((info) => addressHost(toAddress(info.address, 0) ?? address) === host);
    }) ?? [];
  if (name === undefined) return undefined;
  // Try /proc first, because it describes this network namespace even if `/sys` was mounted in
  // another.
  const mtu =
    numberIn(`/proc/sys/net/ipv6/conf/${name}/mtu`) ?? numberIn(`/sys/class/net/${name}/mtu`);
  return mtu && Math.max(mtu - HEADER_BYTES[familyOf(address)], MIN_PAYLOAD_BYTES);
}

function numberIn(path: string): number | undefined {
  try {
    return Number.parseInt(fs.readFileSync(path, "latin1"), 10) || undefined;
  } catch {
    return undefined;
  }
}

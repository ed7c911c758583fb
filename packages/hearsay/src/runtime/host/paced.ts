/**
 * What may wait for the `Pacer`: long work that no probe, write or request waits for. The first bytes show it.
 * @module
 */
import { ANTI_ENTROPY_CHANNEL, isComparisonAt } from "../../anti-entropy/index.ts";
import { TYPE_BYTE } from "../../codec/index.ts";
import { EXCHANGE_OPENER } from "../../composition/index.ts";

/** A state exchange is read in pieces, since each piece is work. A comparison is work when its message is whole. */
export type Pacing = "pieces" | "chunks" | "none";

/** By the first bytes from the dialer. */
export function pacingOf([opener, channel]: Uint8Array): Pacing {
  if (opener === TYPE_BYTE.pushPull || opener === TYPE_BYTE.compress) return "pieces";
  const isComparison = opener === EXCHANGE_OPENER && channel === ANTI_ENTROPY_CHANNEL.charCodeAt(0);
  return isComparison ? "chunks" : "none";
}

/** In a compound, the first message follows the count and the lengths. The others are news that fill the packet. */
export function mayWait(packet: Uint8Array): boolean {
  return isComparisonAt(packet, packet[0] === TYPE_BYTE.compound ? 2 + 2 * (packet[1] ?? 0) : 0);
}

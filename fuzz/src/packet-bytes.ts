/**
 * @module
 */
import type { Packet } from "hearsay/internal";

/** Encodes a packet without checksum, compression or encryption. */
export function bytesOf(packet: Packet): Uint8Array {
  const bytes = new Uint8Array(packet.size);
  packet.encodeInto(bytes, 0);
  return bytes;
}

/**
 * The payloads of a run in one array, each behind its length. Relays and logs handle a run whole, and only subscribers take it apart.
 *
 * A length below 128 has one byte. Others have three, big-endian, with the top bit set.
 * @module
 */

/**
 * Messages in one batch. A batch with more is invalid (`outOfRange`). The limit bounds the work for
 * one message on the wire.
 */
export const MAX_RUN_MESSAGES = 1024;

/** `MAX_PAYLOAD_BYTES` of broadcast, with three bytes for the length. */
export const LONGEST_RUN_BYTES: number = (1 << 20) + 3;

/** The top bit of a length's first byte. It says that two more bytes follow. */
const LONG = 0x80;

/** Bytes that a payload of this length takes in a run. */
export function packedSize(length: number): number {
  return length + (length < LONG ? 1 : 3);
}

/** Writes a payload, and returns where it ends. */
export function packPayload(payload: Uint8Array, target: Uint8Array, offset: number): number {
  const { length } = payload;
  let at = offset;
  if (length >= LONG) {
    target[at++] = LONG | (length >>> 16);
    target[at++] = length >>> 8;
  }
  target[at++] = length;
  target.set(payload, at);
  return at + length;
}

/** Calls back with the place of each payload. Returns their number; -1 if the last one is cut off. */
export function unpackPayloads(
  packed: Uint8Array,
  visit?: (start: number, end: number, index: number) => void,
): number {
  let count = 0;
  for (let at = 0; at < packed.length; count++) {
    let length = packed[at++] as number;
    if (length >= LONG) {
      length = ((length - LONG) << 16) | ((packed[at++] ?? 0) << 8) | (packed[at++] ?? 0);
    }
    if (at + length > packed.length) return -1;
    visit?.(at, at + length, count);
    at += length;
  }
  return count;
}

/**
 * Packs the payloads of a batch into one array, each prefixed with its length. Relays and logs
 * handle a batch as a whole, and only subscribers unpack it.
 *
 * A length below 128 takes one byte. Other lengths take three bytes, big-endian, with the top bit
 * set.
 * @module
 */

/**
 * The number of messages in one batch. A batch with more messages is invalid (`outOfRange`). The
 * limit bounds the work that one wire message can cause.
 */
export const MAX_BATCH_MESSAGES = 1024;

/**
 * The payloads of a burst that are sent together. With its headers, such a batch fills one encrypted
 * record and one read from a socket, which cost more than the bytes in them.
 */
export const BURST_BYTES: number = 62 << 10;

/** The maximum size of a batch: `MAX_PAYLOAD_BYTES`, plus three bytes for the length prefix. */
export const LONGEST_BATCH_BYTES: number = (1 << 20) + 3;

/** The top bit of a length's first byte. It says that two more bytes follow. */
const LONG = 0x80;

/** Returns the number of bytes that a payload of this length takes in a batch. */
export function packedSize(length: number): number {
  return length + (length < LONG ? 1 : 3);
}

/** Writes a payload with its length prefix, and returns the offset after it. */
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

/**
 * Calls `visit` with the bounds of each payload. Returns the number of payloads, or -1 if the last
 * payload is truncated.
 */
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

/**
 * CRC-32/IEEE, memberlist's packet checksum, in plain JavaScript. It detects accidental corruption,
 * but not tampering.
 * @module
 */

/** A CRC-32 function. A host can pass a faster implementation, such as zlib's. */
export type Crc32 = (bytes: Uint8Array) => number;

/** The number of bytes that a checksum adds in front of a packet: the type byte and the CRC. */
export const CRC_BYTES = 5;

/** The reflected form of the polynomial 0x04c11db7. */
const POLYNOMIAL = 0xedb88320;

/** The table is built on first use, because most hosts pass their own function. */
let table: Uint32Array | undefined;

/**
 * Computes the CRC-32 as an unsigned 32-bit integer. For the ASCII digits 1 to 9, the result is
 * 0xcbf43926.
 */
export const crc32: Crc32 = (bytes) => {
  table ??= makeTable();
  let crc = 0xffffffff;
  for (let i = 0; i < bytes.length; i++) {
    crc = (table[(crc ^ (bytes[i] as number)) & 0xff] as number) ^ (crc >>> 8);
  }
  return ~crc >>> 0;
};

function makeTable(): Uint32Array {
  return Uint32Array.from({ length: 256 }, (_, byte) => {
    let remainder = byte;
    for (let bit = 0; bit < 8; bit++) {
      remainder = (remainder & 1) === 0 ? remainder >>> 1 : (remainder >>> 1) ^ POLYNOMIAL;
    }
    return remainder >>> 0;
  });
}

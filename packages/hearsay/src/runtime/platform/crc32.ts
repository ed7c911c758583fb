/**
 * The system's CRC-32.
 * @module
 */
import zlib from "node:zlib";
import { crc32 } from "../../core/codec/index.ts";
import type { Crc32 } from "../../core/codec/index.ts";

let fastest: Crc32 | undefined;

/**
 * Computes the unsigned IEEE CRC-32. Before Node.js 20.15, it falls back to the codec's
 * table-driven implementation.
 */
export const nativeCrc32: Crc32 = (bytes) => {
  fastest ??= zlib.crc32 ?? crc32;
  return fastest(bytes);
};

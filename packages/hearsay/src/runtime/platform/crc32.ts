/**
 * The system's CRC-32.
 * @module
 */
import zlib from "node:zlib";
import { crc32 } from "../../core/codec/index.ts";
import type { Crc32 } from "../../core/codec/index.ts";

let fastest: Crc32 | undefined;

/** IEEE CRC-32, unsigned. Before Node 20.15, the codec's table does it. */
export const nativeCrc32: Crc32 = (bytes) => {
  fastest ??= zlib.crc32 ?? crc32;
  return fastest(bytes);
};

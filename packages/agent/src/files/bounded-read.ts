/**
 * Reads a file up to a size limit. A pipe or a device has no size and may never end, so the bytes
 * are counted as they are read.
 * @module
 */
import { closeSync, openSync, readSync } from "node:fs";
import { UsageError } from "@hearsay/terminal";

const PIECE_BYTES = 64 * 1024;

/**
 * @param option the option that names the file, for error messages
 * @param open the file's descriptor, if the caller has already opened the file
 * @throws UsageError if the file is too large; file system errors are passed on
 */
export function readUpTo(option: string, file: string, maxBytes: number, open?: number): Buffer {
  const descriptor = open ?? openSync(file, "r");
  try {
    const piece = Buffer.alloc(PIECE_BYTES);
    const pieces: Buffer[] = [];
    for (let left = maxBytes + 1; left > 0;) {
      const count = readSync(descriptor, piece, 0, Math.min(left, PIECE_BYTES), null);
      if (count === 0) return Buffer.concat(pieces);
      pieces.push(Buffer.from(piece.subarray(0, count)));
      left -= count;
    }
    throw new UsageError(
      `${option}: expected a file of at most ${maxBytes} bytes, ${file} is larger`,
    );
  } finally {
    if (open === undefined) closeSync(descriptor);
  }
}

/**
 * Reads a file up to a limit. A pipe or a device has no size and may have no end, so the bytes are counted as they come.
 * @module
 */
import { closeSync, openSync, readSync } from "node:fs";
import { UsageError } from "@hearsay/terminal";

const PIECE_BYTES = 64 * 1024;

/**
 * @param option which names the file, for messages
 * @param open the file's descriptor, if the caller has opened it
 * @throws UsageError for a larger file; the errors of the file system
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

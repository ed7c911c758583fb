/**
 * Reads a recording or a scenario in blocks, so that a wrong file is refused before it fills the
 * memory. The file may be a pipe.
 * @module
 */
import { constants } from "node:buffer";
import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { UsageError } from "@hearsay/terminal";

export interface InputFormat {
  /** The name of the format in error messages, such as "a scenario". */
  readonly name: string;
  /**
   * Throws if the first block of a large file does not have this format. Small files are checked
   * only by the parser.
   */
  checkStart(block: Buffer): void;
  /** Matches the start of lines that are exempt from the length limit. */
  readonly longLine?: RegExp;
}

/**
 * The maximum size, in bytes, of a line in a scenario file or a recording. A file with a longer
 * line is refused, unless that line is a record in a recording.
 */
const MAX_INPUT_LINE_BYTES = 4 << 20;
const LINE_START_BYTES = 16;

/** @throws UsageError */
export function readInputFile(file: string, format: InputFormat): Buffer {
  const blocks: Buffer[] = [];
  let line = { number: 1, bytes: 0, start: "" };
  for (const block of blocksOf(file)) {
    if (blocks.length === 0 && block.length === MAX_INPUT_LINE_BYTES) format.checkStart(block);
    blocks.push(block);
    for (let at = 0; at < block.length;) {
      const found = block.indexOf(0x0a, at);
      const end = found < 0 ? block.length : found;
      if (line.bytes < LINE_START_BYTES)
        line.start += block.toString("latin1", at, at + LINE_START_BYTES);
      line.bytes += end - at;
      if (line.bytes > MAX_INPUT_LINE_BYTES && format.longLine?.test(line.start) !== true) {
        throw new UsageError(
          `${file}:${line.number}: the line has more than ${MAX_INPUT_LINE_BYTES} bytes; check that the file is ${format.name}`,
        );
      }
      if (found >= 0) line = { number: line.number + 1, bytes: 0, start: "" };
      at = end + 1;
    }
  }
  return Buffer.concat(blocks);
}

function* blocksOf(file: string): Generator<Buffer> {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(file, "r");
    const { size } = fstatSync(descriptor);
    for (let total = 0; ;) {
      const block = readBlock(descriptor);
      total += block.length;
      if (Math.max(size, total) > constants.MAX_STRING_LENGTH) break;
      yield block;
      if (block.length < MAX_INPUT_LINE_BYTES) return;
    }
  } catch (error) {
    throw new UsageError(`cannot read ${file}: ${(error as Error).message}`);
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
  throw new UsageError(
    `cannot read ${file}: it has more than ${constants.MAX_STRING_LENGTH} bytes, the limit of a string`,
  );
}

/** Reads a full block. Only the last block of a file can be shorter. */
function readBlock(descriptor: number): Buffer {
  const block = Buffer.allocUnsafe(MAX_INPUT_LINE_BYTES);
  let length = 0;
  while (length < block.length) {
    const count = readSync(descriptor, block, length, block.length - length, null);
    if (count === 0) break;
    length += count;
  }
  return block.subarray(0, length);
}

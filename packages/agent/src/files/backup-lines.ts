/**
 * Splits a backup into lines, without parsing them.
 * @module
 */
import { NOT_UTF8, textDecoder } from "@hearsay/terminal/file-text";

/**
 * The maximum size of one line of a backup, and of one import request, in bytes. A value of 1 MiB
 * fits in base64.
 */
export const MAX_BACKUP_LINE_BYTES = 2 * 1024 * 1024;

export class InvalidBackup extends Error {}

export type Pieces = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

export interface TextLine {
  readonly number: number;
  readonly text: string;
  /** The number of spaces that were trimmed before `text`. */
  readonly indent?: number;
}

const NEWLINE = 0x0a;

/**
 * Yields the lines that are not empty. The input is split before it is decoded, so that invalid
 * UTF-8 can be reported with a line number. An overlong line is rejected without reading it to its
 * end.
 * @throws InvalidBackup
 */
export async function* readLines(pieces: Pieces): AsyncGenerator<TextLine> {
  const decode = textDecoder();
  let parts: Uint8Array[] = [];
  let [number, length] = [1, 0];
  const takeLine = (): TextLine => {
    const bytes = parts.length === 1 ? (parts[0] as Uint8Array) : Buffer.concat(parts);
    const whole = decode(bytes, true);
    if (whole === undefined) throw invalid(number, NOT_UTF8);
    parts = [];
    length = 0;
    // Trimming also removes a carriage return.
    return { number, text: whole.trim(), indent: whole.length - whole.trimStart().length };
  };
  for await (const piece of pieces) {
    for (let start = 0; start < piece.length; number++) {
      const newline = piece.indexOf(NEWLINE, start);
      const end = newline < 0 ? piece.length : newline;
      parts.push(piece.subarray(start, end));
      length += end - start;
      if (length > MAX_BACKUP_LINE_BYTES) {
        throw invalid(number, `expected a line of at most ${MAX_BACKUP_LINE_BYTES} bytes`);
      }
      if (newline < 0) break;
      const line = takeLine();
      if (line.text !== "") yield line;
      start = end + 1;
    }
  }
  const line = takeLine();
  if (line.text !== "") yield line;
}

export function invalid(line: number, message: string): InvalidBackup {
  return new InvalidBackup(`line ${line}: ${message}`);
}

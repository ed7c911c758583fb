/**
 * Splits chunks of text into lines of bounded length.
 * @module
 */

import { NOT_UTF8, textDecoder } from "./file-text.ts";
import { UsageError } from "./terminal.ts";

/**
 * Yields each line without its line ending. For a line that is longer than `maxChars`, discards the
 * content and yields `undefined`.
 * @param name the name of the input, for the error message
 * @throws UsageError if the input is not text in UTF-8
 */
export async function* readLines(
  name: string,
  pieces: AsyncIterable<string | Uint8Array>,
  maxChars: number,
): AsyncGenerator<string | undefined> {
  const decodeText = textDecoder();
  const decode = (piece: Uint8Array, isLast: boolean): string => {
    const text = decodeText(piece, isLast);
    if (text === undefined) throw new UsageError(`${name}: ${NOT_UTF8}`);
    return text;
  };
  let parts: string[] = [];
  let length = 0;
  const take = (part: string): void => {
    length += part.length;
    if (length <= maxChars) parts.push(part);
  };
  const line = (): string | undefined => {
    const text = length <= maxChars ? parts.join("").replace(/\r$/u, "") : undefined;
    parts = [];
    length = 0;
    return text;
  };
  for await (const piece of pieces) {
    const text = typeof piece === "string" ? piece : decode(piece, false);
    let start = 0;
    for (let end = text.indexOf("\n"); end >= 0; end = text.indexOf("\n", start)) {
      take(text.slice(start, end));
      yield line();
      start = end + 1;
    }
    take(text.slice(start));
  }
  take(decode(new Uint8Array(), true));
  if (length > 0) yield line();
}

/**
 * Splits chunks of text into lines of bounded length.
 * @module
 */

import { encodingOf } from "./encoding.ts";

/**
 * Yields each line without its line ending. For a line that is longer than `maxChars`, discards the
 * content and yields `undefined`.
 */
export async function* readLines(
  pieces: AsyncIterable<string | Uint8Array>,
  maxChars: number,
): AsyncGenerator<string | undefined> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  const decode = (piece: Uint8Array): string => {
    decoder ??= new TextDecoder(encodingOf(piece));
    return decoder.decode(piece, { stream: true });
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
    const text = typeof piece === "string" ? piece : decode(piece);
    let start = 0;
    for (let end = text.indexOf("\n"); end >= 0; end = text.indexOf("\n", start)) {
      take(text.slice(start, end));
      yield line();
      start = end + 1;
    }
    take(text.slice(start));
  }
  if (length > 0) yield line();
}

/**
 * One line of input: the bytes of a packet in hex.
 * @module
 */

/** The maximum size of a packet to decode, in bytes, which is that of the largest UDP datagram. */
export const MAX_PACKET_BYTES = 0xffff;

/**
 * The maximum size of a stream to decode, in bytes. It covers a label, a header and the largest
 * user state, and is twice memberlist's own limit.
 */
export const MAX_STREAM_BYTES: number = 48 * 1024 * 1024;

/**
 * The maximum length of a line: two hex digits per byte, and as much again for spaces, a prefix and
 * a comment.
 */
export function maxLineChars(maxBytes: number): number {
  return 4 * maxBytes + 1024;
}

/** Describes what is wrong with a line. */
export class HexError extends Error {
  override readonly name = "HexError";
}

/**
 * Returns the bytes of a line, or `undefined` if the line is blank or a comment. Case, white space,
 * colons between bytes and a leading 0x are ignored; `#` begins a comment.
 * @throws HexError
 */
export function parseHexLine(line: string, maxBytes: number): Uint8Array | undefined {
  const comment = line.indexOf("#");
  const text = (comment < 0 ? line : line.slice(0, comment)).trim();
  if (text === "") return undefined;
  const digits = text.replace(/^0x/iu, "").replaceAll(/[\s:]+/gu, "");
  const invalidAt = digits.search(/[^0-9a-f]/iu);
  if (invalidAt >= 0) {
    const shown = JSON.stringify(String.fromCodePoint(digits.codePointAt(invalidAt) as number));
    throw new HexError(`expected hex digits, got ${shown} as digit ${invalidAt + 1}`);
  }
  if (digits.length % 2 === 1) {
    throw new HexError(`expected two hex digits per byte, got ${digits.length} digits`);
  }
  if (digits.length / 2 > maxBytes) throw tooLong(maxBytes);
  return new Uint8Array(Buffer.from(digits, "hex"));
}

export function tooLong(maxBytes: number): HexError {
  return new HexError(`expected at most ${maxBytes} bytes, got more`);
}

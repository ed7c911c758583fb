/**
 * Encodes the messages between socket.io servers as JSON with binary attachments.
 *
 * A client must receive the same data whichever server it is connected to. A packet therefore
 * preserves values that a parser such as msgpack can represent but JSON cannot. Such a value
 * becomes a string that begins with a NUL character and a letter:
 *
 *     [count u32]([length u32][bytes])…[JSON]
 *
 *     "\0b0"               the first attachment
 *     "\0d1700000000000"   a date
 *     "\0nNaN"             a number that is not finite
 *     "\0t\0…"             a string that begins with NUL
 *
 * @module
 */
import { viewOfBytes } from "hearsay/internal";

const MARK = "\u0000";
const MARK_IN_JSON = '"\\u0000';
/** The size of a count or a length, which has 32 bits. */
const COUNT_BYTES = 4;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/**
 * Encodes a message. Binary data is always preserved. With `keepsTypes`, dates and non-finite
 * numbers are preserved too.
 * @throws TypeError for circular references and `BigInt`
 */
export function encodeMessage(message: unknown, keepsTypes: boolean): Uint8Array {
  const binaries: Uint8Array[] = [];
  const json = encoder.encode(
    JSON.stringify(message, function replace(this: Record<string, unknown>, key, value: unknown) {
      // Read the original value, because `toJSON` has already turned a Buffer into an array of
      // numbers.
      const given = this[key];
      const binary = viewOfBytes(given) ?? viewOfBytes(value);
      if (binary !== undefined) return `${MARK}b${binaries.push(binary) - 1}`;
      if (typeof value === "string" && value.startsWith(MARK)) return `${MARK}t${value}`;
      if (!keepsTypes) return value;
      if (isPlainDate(given)) return `${MARK}d${given.getTime()}`;
      return typeof value === "number" && !Number.isFinite(value) ? `${MARK}n${value}` : value;
    }),
  );
  const size = binaries.reduce((sum, { length }) => sum + COUNT_BYTES + length, COUNT_BYTES);
  const bytes = new Uint8Array(size + json.length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, binaries.length);
  let at = COUNT_BYTES;
  for (const binary of binaries) {
    view.setUint32(at, binary.length);
    bytes.set(binary, at + COUNT_BYTES);
    at += COUNT_BYTES + binary.length;
  }
  bytes.set(json, at);
  return bytes;
}

export function decodeMessage(bytes: Uint8Array): unknown {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const binaries: Buffer[] = [];
  let at = COUNT_BYTES;
  for (let left = view.getUint32(0); left > 0; left--) {
    const end = at + COUNT_BYTES + view.getUint32(at);
    // Copy the bytes, so that one attachment does not keep the whole message in memory.
    binaries.push(Buffer.from(bytes.subarray(at + COUNT_BYTES, end)));
    at = end;
  }
  const json = decoder.decode(bytes.subarray(at));
  if (!json.includes(MARK_IN_JSON)) return JSON.parse(json);
  return JSON.parse(json, (_, value: unknown) => {
    if (typeof value !== "string" || !value.startsWith(MARK)) return value;
    const [letter, text] = [value[1], value.slice(2)];
    if (letter === "b") return binaries[Number(text)];
    if (letter === "d") return new Date(Number(text));
    return letter === "n" ? Number(text) : text;
  });
}

/** A date with its own `toJSON` method is sent as the result of that method. */
function isPlainDate(value: unknown): value is Date {
  return value instanceof Date && value.toJSON === Date.prototype.toJSON;
}

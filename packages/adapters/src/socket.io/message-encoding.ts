/**
 * Messages between socket.io servers as bytes: JSON, with binary data beside it.
 *
 * A client must get the same, whichever server it is connected to. So a packet keeps what a parser such as msgpack can write, and
 * JSON cannot. Such a value becomes a text that begins with a zero and a letter:
 *
 *     [count u32]([length u32][bytes])…[JSON]
 *     "\0b0" the first bytes     "\0d1700000000000" a date     "\0nNaN" a number     "\0t\0…" a text that begins with a zero
 *
 * @module
 */

const MARK = "\u0000";
const MARK_IN_JSON = '"\\u0000';
/** A number of 32 bits. */
const COUNT_BYTES = 4;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/**
 * Binary data is always kept; with `keepsTypes`, also dates and numbers that are not finite.
 * @throws TypeError for circles and `BigInt`
 */
export function encodeMessage(message: unknown, keepsTypes: boolean): Uint8Array {
  const binaries: Uint8Array[] = [];
  const json = encoder.encode(
    JSON.stringify(message, function replace(this: Record<string, unknown>, key, value: unknown) {
      // A Buffer has become an array of numbers by now.
      const given = this[key];
      const binary = bytesOf(given) ?? bytesOf(value);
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
    // A copy, so that one attachment does not keep the whole message in memory.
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

/** A date with a `toJSON` of its own travels as what that returns. */
function isPlainDate(value: unknown): value is Date {
  return value instanceof Date && value.toJSON === Date.prototype.toJSON;
}

function bytesOf(value: unknown): Uint8Array | undefined {
  if (value instanceof ArrayBuffer) return new Uint8Array(value);
  if (!ArrayBuffer.isView(value)) return undefined;
  return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
}

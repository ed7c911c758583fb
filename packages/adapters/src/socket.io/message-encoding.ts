/**
 * Messages between socket.io servers as bytes: JSON, with binary data beside it.
 *
 * socket.io writes packets for clients in the same way. So a client gets the same, whichever server it is connected to.
 *
 *     [count u32]([length u32][bytes])…[JSON, with {"\u0000binary": 0} in the place of the first bytes]
 *
 * @module
 */

const PLACE = "\u0000binary";
const COUNT_BYTES = 4;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function encodeMessage(message: unknown): Uint8Array {
  const binaries: Uint8Array[] = [];
  const json = encoder.encode(
    JSON.stringify(message, function replace(this: Record<string, unknown>, key, value: unknown) {
      // A Buffer has become an array of numbers by now.
      const binary = bytesOf(this[key]);
      if (binary === undefined) return value;
      binaries.push(binary);
      return { [PLACE]: binaries.length - 1 };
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
  if (binaries.length === 0) return JSON.parse(json);
  return JSON.parse(json, (_, value: unknown) => {
    if (typeof value !== "object" || value === null || !(PLACE in value)) return value;
    return binaries[Number(value[PLACE])];
  });
}

function bytesOf(value: unknown): Uint8Array | undefined {
  if (value instanceof ArrayBuffer) return new Uint8Array(value);
  if (!ArrayBuffer.isView(value)) return undefined;
  return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
}

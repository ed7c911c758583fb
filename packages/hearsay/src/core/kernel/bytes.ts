/**
 * Recognizes bytes of any realm. `instanceof` fails for a `Buffer` under Jest's jsdom, whose
 * `Uint8Array` is not the class that `Buffer` extends.
 * @module
 */

/** Whether the value is a `Uint8Array` or a `Buffer`. */
export function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && (value as Uint8Array)[Symbol.toStringTag] === "Uint8Array";
}

/** Returns the bytes of an `ArrayBuffer` or of any view without a copy, or else `undefined`. */
export function viewOfBytes(value: unknown): Uint8Array | undefined {
  if (ArrayBuffer.isView(value))
    return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  const buffer = value as ArrayBuffer | null | undefined;
  return buffer?.[Symbol.toStringTag] === "ArrayBuffer" ? new Uint8Array(buffer) : undefined;
}

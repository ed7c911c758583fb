/**
 * Topic encodings. An encoding is a pair of functions that convert a value to bytes and back.
 * @module
 */
import { refuseOptions, tryHandOut } from "../../core/kernel/index.ts";
import { lostInJson } from "./lost-in-json.ts";
import { decodeUtf8, encodeUtf8 } from "../../core/codec/index.ts";
import { copyOf } from "./payload.ts";
import { pooledCopyOf } from "./pooled-copy.ts";

/**
 * Converts values to bytes and back. `decode` can validate with any schema library, because a
 * message is not delivered if `decode` throws.
 */
export interface TopicEncoding<T> {
  /** Converts a value to bytes. */
  encode(value: T): Uint8Array;
  /** Converts bytes to a value, and throws if the bytes are invalid. */
  decode(bytes: Uint8Array): T;
  /**
   * With `true`, `decode` receives a view into one of the node's buffers, which it must not modify.
   * That saves one copy per message. The view stays valid, and pins at most 64 KiB more than its
   * size.
   * @default false: `decode` receives its own copy. On a topic, a copy of up to 1 KiB shares its
   *   `buffer` with other copies, as a Node.js `Buffer` does.
   */
  readonly takesViews?: boolean;
}

/** Returns the JSON text of a value, or `undefined` if JSON cannot represent the value. */
function jsonOf(value: unknown): string | undefined {
  try {
    return JSON.stringify(value) as string | undefined;
  } catch (error) {
    // The engine's error for a BigInt names no path, so leave the report to `lostInJson`.
    if (/BigInt/.test(String(error))) return undefined;
    throw error;
  }
}

/** @throws TypeError if JSON would lose part of the value */
export function jsonText(value: unknown): string {
  const text = jsonOf(value);
  const lost = lostInJson(value);
  if (text !== undefined && lost === undefined) return text;
  const what = lost ?? `value is ${typeof value}`;
  throw new TypeError(`JSON would lose this: ${what}. Convert it, or use another encoding`);
}

/**
 * Decodes a value. If the value may keep a reference to the bytes, they are copied first, unless
 * the encoding takes views and the application may keep this view.
 * @param isReused whether the owner of the bytes may overwrite them later
 */
export function decodeWith<T>(
  encoding: TopicEncoding<T>,
  bytes: Uint8Array,
  copy: (bytes: Uint8Array) => Uint8Array = copyOf,
  isReused = false,
): T {
  if (READERS.has(encoding)) return encoding.decode(bytes);
  if (encoding.takesViews !== true) return encoding.decode(copy(bytes));
  return encoding.decode(!isReused && tryHandOut(bytes) ? bytes : pooledCopyOf(bytes));
}

/** The default encoding, JSON. Decoded values are not validated. */
export function jsonEncoding<T>(): TopicEncoding<T> {
  refuseOptions(arguments[0]);
  const encoding: TopicEncoding<T> = {
    encode: (value) => encodeUtf8(jsonText(value)),
    decode: (bytes) => JSON.parse(decodeUtf8(bytes)) as T,
  };
  READERS.add(encoding);
  return encoding;
}

/** An encoding that passes bytes through unchanged. */
export const bytesEncoding: TopicEncoding<Uint8Array> = {
  encode: (bytes) => bytes,
  decode: (bytes) => bytes,
};

/** An encoding for strings, as UTF-8. */
export const textEncoding: TopicEncoding<string> = { encode: encodeUtf8, decode: decodeUtf8 };

/** Encodings whose values do not refer to the bytes that they were read from. */
const READERS = /* @__PURE__ */ new WeakSet<object>([textEncoding]);

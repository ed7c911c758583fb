/**
 * Encodes the values of requests and answers. Bytes are sent unchanged, and all other values as
 * JSON.
 * @module
 */
import { decodeUtf8, encodeUtf8, writeAscii } from "../../../core/codec/index.ts";
import { describeThrown, HearsayError, isBytes, Slab } from "../../../core/kernel/index.ts";
import { jsonText } from "../../../runtime/encoding/topic-encoding.ts";
import type { EncodedValue } from "../protocol/index.ts";

const JSON_BYTES = /* @__PURE__ */ new Slab();

/** @throws TypeError if JSON cannot represent the value without loss */
export function encodeValue(value: unknown): EncodedValue {
  if (value === undefined) return { payload: undefined, isJson: false };
  // Copy the bytes, so that the sent value does not change when the caller reuses its buffer.
  if (isBytes(value)) return { payload: new Uint8Array(value), isJson: false };
  return { payload: bytesOf(jsonText(value)), isJson: true };
}

/** Encodes a string as UTF-8. Most JSON is ASCII, which needs only one pass. */
function bytesOf(text: string): Uint8Array {
  const ascii = JSON_BYTES.room(text.length);
  return writeAscii(text, ascii) ? ascii : encodeUtf8(text);
}

/**
 * Like `encodeValue`, for the argument of a public call. It also enforces a size limit.
 * @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`
 */
export function encodeArgument(value: unknown, limit: number): EncodedValue {
  let encoded: EncodedValue;
  try {
    encoded = encodeValue(value);
  } catch (cause) {
    throw new HearsayError("ERR_OPTION", describeThrown(cause).message, { option: "value", cause });
  }
  const size = encoded.payload?.length ?? 0;
  if (size <= limit) return encoded;
  const message = `a value of ${size} bytes does not fit into ${limit}: send it in several parts`;
  const details = { option: "value", expected: `at most ${limit} bytes`, received: size };
  throw new HearsayError("ERR_MESSAGE_TOO_LARGE", message, details);
}

/** @throws SyntaxError if the payload is marked as JSON but is not valid JSON */
export function decodeValue({ payload, isJson }: EncodedValue): unknown {
  if (payload === undefined) return undefined;
  if (isJson) return JSON.parse(decodeUtf8(payload));
  // Short values share an internal buffer, so the application gets a copy of them.
  return payload.length === payload.buffer.byteLength ? payload : payload.slice();
}

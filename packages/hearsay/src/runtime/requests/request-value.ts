/**
 * Values of requests and answers: bytes stay bytes, all else is JSON.
 * @module
 */
import { jsonEncoding } from "../topics/topic-encoding.ts";
import type { EncodedValue } from "../../requests/index.ts";

const JSON_VALUES = /* @__PURE__ */ jsonEncoding<unknown>();

/** @throws TypeError for what JSON would lose */
export function encodeValue(value: unknown): EncodedValue {
  if (value === undefined) return { payload: undefined, isJson: false };
  // A copy: what has been sent does not change when the caller goes on to use its buffer.
  if (value instanceof Uint8Array) return { payload: new Uint8Array(value), isJson: false };
  return { payload: JSON_VALUES.encode(value), isJson: true };
}

/** @throws SyntaxError for bytes that are no JSON, where they should be */
export function decodeValue({ payload, isJson }: EncodedValue): unknown {
  return isJson && payload !== undefined ? JSON_VALUES.decode(payload) : payload;
}

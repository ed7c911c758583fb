/**
 * Converts the values of requests and responses. A client sends a value as an HTTP body, and
 * receives a value as a JSON field.
 * @module
 */
import { isBytes } from "hearsay/internal";
import type { ApiRequest } from "../server/exchange.ts";
import { bodyText, jsonValue } from "../server/json-value.ts";

/**
 * The maximum size of a request or response that a client sends, in bytes. A larger body is refused
 * with `ERR_BODY_TOO_LARGE`. A value is parsed in one step, which must be short.
 */
export const MAX_REQUEST_VALUE_BYTES = 64 * 1024;

/**
 * Matches numbers that may exceed 1e308. They parse as Infinity, the only parsed value that cannot
 * be serialized back to JSON.
 */
const MAY_BE_INFINITE = /\d[eE]\+?\d{3}|(?<!\d)\d{200}/u;

export const VALUE_BODY =
  "a JSON value, an empty body, or bytes with the type application/octet-stream";

export interface ValueJson {
  value?: unknown;
  bytes?: string | undefined;
}

/**
 * Converts a body to a value for sending. The result may be a `toJSON` wrapper, so it must not be
 * inspected.
 * @throws ApiError `ERR_BODY`
 */
export function valueOfBody(request: ApiRequest, body: Uint8Array): unknown {
  if (/^application\/octet-stream\b/iu.test(request.header("content-type") ?? "")) return body;
  if (body.length === 0) return undefined;
  const value = jsonValue(body);
  // The node scans a value for anything that JSON would lose, which takes longer than parsing. The
  // `toJSON` wrapper skips that scan.
  return MAY_BE_INFINITE.test(bodyText(body)) ? value : { toJSON: () => value };
}

export function valueJson(value: unknown): ValueJson {
  return isBytes(value) ? { bytes: Buffer.from(value).toString("base64") } : { value };
}

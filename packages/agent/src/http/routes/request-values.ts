/**
 * The values of requests and answers: a body on the way in, a field of JSON on the way out.
 * @module
 */
import type { ApiRequest } from "../server/exchange.ts";
import { bodyText, jsonValue } from "../server/json-value.ts";

/**
 * Bytes of a request or an answer that a client sends. More are refused with `ERR_BODY_TOO_LARGE`.
 * A value is parsed in one step, which must be short.
 */
export const MAX_REQUEST_VALUE_BYTES = 64 * 1024;

/** Of all that is parsed from JSON, only a number beyond 1e308 would be lost on its way back. */
const MAY_BE_INFINITE = /\d[eE]\+?\d{3}|(?<!\d)\d{200}/u;

export const VALUE_BODY =
  "a JSON value, an empty body, or bytes with the type application/octet-stream";

export interface ValueJson {
  value?: unknown;
  bytes?: string | undefined;
}

/** A value that is only fit to be sent. @throws ApiError `ERR_BODY` */
export function valueOfBody(request: ApiRequest, body: Uint8Array): unknown {
  if (/^application\/octet-stream\b/iu.test(request.header("content-type") ?? "")) return body;
  if (body.length === 0) return undefined;
  const value = jsonValue(body);
  // The node searches a value for what JSON would lose, unless it has a form of its own. That takes longer than parsing it.
  return MAY_BE_INFINITE.test(bodyText(body)) ? value : { toJSON: () => value };
}

export function valueJson(value: unknown): ValueJson {
  return value instanceof Uint8Array ? { bytes: Buffer.from(value).toString("base64") } : { value };
}

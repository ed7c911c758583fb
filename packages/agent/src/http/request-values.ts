/**
 * The values of requests and answers: a body on the way in, a field of JSON on the way out.
 * @module
 */
import * as z from "zod";
import type { ApiRequest } from "./exchange.ts";
import { jsonValue } from "./json-value.ts";

/**
 * Bytes of a request or an answer that a client sends. More are refused with `ERR_BODY_TOO_LARGE`. Our choice: a
 * value is parsed in one step, which must be short.
 */
export const MAX_REQUEST_VALUE_BYTES = 64 * 1024;

export const VALUE_BODY = "a JSON value, nothing, or bytes of the type application/octet-stream";

export const VALUE_FIELDS = {
  value: z.unknown().optional().describe("a value that travels as JSON"),
  bytes: z.string().optional().describe("a value that travels as bytes, in base64"),
};

export interface ValueJson {
  value?: unknown;
  bytes?: string | undefined;
}

/** @throws ApiError `ERR_BODY` */
export function valueOfBody(request: ApiRequest, body: Uint8Array): unknown {
  if (/^application\/octet-stream\b/iu.test(request.header("content-type") ?? "")) return body;
  return body.length === 0 ? undefined : jsonValue(body);
}

export function valueJson(value: unknown): ValueJson {
  return value instanceof Uint8Array ? { bytes: Buffer.from(value).toString("base64") } : { value };
}

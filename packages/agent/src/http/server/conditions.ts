/**
 * Conditional headers (RFC 9110, section 13). If-Match and If-None-Match work on the keys of maps;
 * all other conditional headers are refused.
 * @module
 */
import { createHash } from "node:crypto";
import { ApiError } from "./errors.ts";
import type { Answer, ApiRequest } from "./exchange.ts";
import { JsonText } from "./json-pieces.ts";

const OF_TAGS = ["If-Match", "If-None-Match"] as const;
const ALL = [...OF_TAGS, "If-Modified-Since", "If-Unmodified-Since", "If-Range"] as const;

const TAG = /(?:W\/)?"[^"]*"/gu;

/** Computes the ETag of a value. Equal values have equal ETags on all agents. */
export function entityTagOf(value: unknown): string {
  const { text } = value instanceof JsonText ? value : new JsonText(value);
  const digest = createHash("sha256").update(text).digest("hex");
  return `"${digest.slice(0, 32)}"`;
}

/** @throws ApiError `ERR_CONDITION` for a header that would have no effect */
export function checkConditions(request: ApiRequest, takesTags: boolean): void {
  for (const name of ALL) {
    const text = request.header(name.toLowerCase());
    if (text === undefined) continue;
    if (!takesTags || !OF_TAGS.some((one) => one === name)) {
      const advice = "only If-Match and If-None-Match are supported, and only on the keys of maps";
      throw new ApiError(
        "ERR_CONDITION",
        `${name}: this route does not support this header; ${advice}`,
      );
    }
    const isList = text.includes('"') && /^[ \t,]*$/u.test(text.replaceAll(TAG, ""));
    if (text === "*" || isList) continue;
    const expected = "* or the value of an ETag header, with its quotes";
    throw new ApiError("ERR_CONDITION", `${name}: expected ${expected}, got ${text}`);
  }
}

export function hasConditions(request: ApiRequest): boolean {
  return OF_TAGS.some((name) => request.header(name.toLowerCase()) !== undefined);
}

/**
 * @param tag the ETag of the current value, or `undefined` if there is no value
 * @throws ApiError `ERR_PRECONDITION`
 */
export function requireConditions(request: ApiRequest, tag: string | undefined): void {
  requireMatch(request, tag);
  if (!isExcluded(request, tag)) return;
  const message = `If-None-Match: the key has a value, with the ETag ${tag}; nothing was changed`;
  throw new ApiError("ERR_PRECONDITION", message);
}

/**
 * Returns the response to a GET, or 304 if the client already has the current value.
 * @throws ApiError `ERR_PRECONDITION`
 */
export function unlessNotModified(request: ApiRequest, answer: Answer, tag: string): Answer {
  requireMatch(request, tag);
  return isExcluded(request, tag) ? { status: 304, headers: { etag: tag }, body: "" } : answer;
}

function requireMatch(request: ApiRequest, tag: string | undefined): void {
  const text = request.header("if-match");
  if (text === undefined || names(text, tag)) return;
  const found = tag === undefined ? "no value" : `a different value, with the ETag ${tag}`;
  throw new ApiError(
    "ERR_PRECONDITION",
    `If-Match: the key has ${found}; read the key again and retry`,
  );
}

/**
 * Whether If-None-Match matches the tag. Unlike If-Match, it also accepts a tag that a proxy has
 * marked as weak.
 */
function isExcluded(request: ApiRequest, tag: string | undefined): boolean {
  const text = request.header("if-none-match");
  return text !== undefined && names(text.replaceAll('W/"', '"'), tag);
}

function names(text: string, tag: string | undefined): boolean {
  return tag !== undefined && (text === "*" || text.match(TAG)?.includes(tag) === true);
}

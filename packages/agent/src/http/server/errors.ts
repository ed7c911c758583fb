/**
 * The API's error responses: `{"error": {"code", "message"}}` with a matching HTTP status.
 * @module
 */
import { shortened } from "@hearsay/terminal/shortened";
import { HearsayError, RequestError } from "hearsay";
import type { ErrorCode } from "hearsay";
import type { ErrorJson } from "../../answers/errors.ts";

/** The error codes of the API itself. All other codes come from the library. */
export type ApiErrorCode =
  | "ERR_BODY"
  | "ERR_BODY_TOO_LARGE"
  | "ERR_CONDITION"
  | "ERR_FORBIDDEN"
  | "ERR_HEAD_TOO_LARGE"
  | "ERR_HOST"
  | "ERR_IN_USE"
  | "ERR_INTERNAL"
  | "ERR_LEASE_OVER"
  | "ERR_KEYRING_FILE"
  | "ERR_MEDIA_TYPE"
  | "ERR_MEMBER_ALIVE"
  | "ERR_NOT_FOUND"
  | "ERR_NOT_JSON"
  | "ERR_NOT_READY"
  | "ERR_NOT_UPDATED"
  | "ERR_ORIGIN"
  | "ERR_PRECONDITION"
  | "ERR_QUERY"
  | "ERR_REQUEST"
  | "ERR_REQUEST_TIMEOUT"
  | "ERR_TAGS_FILE"
  | "ERR_TOKEN"
  | "ERR_TOO_SLOW"
  | "ERR_TOO_MANY_CONNECTIONS"
  | "ERR_TOO_MANY_REQUESTS"
  | "ERR_TOO_MANY_STREAMS"
  | "ERR_VALUE_TOO_LARGE";

type Status =
  | 400
  | 401
  | 403
  | 404
  | 408
  | 409
  | 412
  | 413
  | 415
  | 429
  | 431
  | 500
  | 502
  | 503
  | 504;

const API_STATUS: Readonly<Record<ApiErrorCode, Status>> = {
  ERR_BODY: 400,
  ERR_BODY_TOO_LARGE: 413,
  ERR_CONDITION: 400,
  ERR_FORBIDDEN: 403,
  ERR_HEAD_TOO_LARGE: 431,
  ERR_HOST: 403,
  ERR_IN_USE: 409,
  ERR_INTERNAL: 500,
  ERR_LEASE_OVER: 409,
  ERR_KEYRING_FILE: 500,
  ERR_MEDIA_TYPE: 415,
  ERR_MEMBER_ALIVE: 409,
  ERR_NOT_FOUND: 404,
  ERR_NOT_JSON: 409,
  ERR_NOT_READY: 503,
  ERR_NOT_UPDATED: 409,
  ERR_ORIGIN: 403,
  ERR_PRECONDITION: 412,
  ERR_QUERY: 400,
  ERR_REQUEST: 400,
  ERR_REQUEST_TIMEOUT: 408,
  ERR_TAGS_FILE: 500,
  ERR_TOKEN: 401,
  ERR_TOO_SLOW: 503,
  ERR_TOO_MANY_CONNECTIONS: 503,
  ERR_TOO_MANY_REQUESTS: 429,
  ERR_TOO_MANY_STREAMS: 503,
  ERR_VALUE_TOO_LARGE: 413,
};

const LIBRARY_STATUS: Readonly<Partial<Record<ErrorCode, Status>>> = {
  ERR_OPTION: 400,
  ERR_ADDRESS: 400,
  ERR_KEY: 400,
  ERR_META_TOO_LARGE: 400,
  ERR_MESSAGE_TOO_LARGE: 413,
  ERR_QUEUE_FULL: 503,
  ERR_KIND: 409,
  ERR_TIMEOUT: 504,
  ERR_UNKNOWN_MEMBER: 404,
  // These errors mean that this node works but the members that it contacted failed, so they map to
  // 502, as for a gateway.
  ERR_JOIN: 502,
  ERR_HANDLER: 502,
  ERR_NO_HANDLER: 502,
  ERR_PEER_INCAPABLE: 502,
  ERR_SEND: 502,
  ERR_NO_OWNER: 503,
  ERR_UNANSWERED: 502,
  ERR_STATE: 503,
  ERR_SEPARATED: 503,
  ERR_DATABASE: 503,
};

/** The error for a request that breaks a rule of the API. */
export class ApiError extends Error {
  override readonly name = "ApiError";
  readonly code: ApiErrorCode;

  constructor(code: ApiErrorCode, message: string) {
    super(shortened(message));
    this.code = code;
  }
}

/** Returns the HTTP status for an error code. */
export function statusOf(code: ApiErrorCode | ErrorCode): Status {
  return { ...LIBRARY_STATUS, ...API_STATUS }[code] ?? 500;
}

export function errorAnswer(error: unknown): { status: Status; body: ErrorJson } {
  if (error instanceof RequestError) {
    const { code, message, mayHaveRun } = error;
    return { status: statusOf(code), body: { error: { code, message, mayHaveRun } } };
  }
  if (error instanceof ApiError || isHearsayError(error)) {
    const { code, message, mayHaveRun } = error as typeof error & { mayHaveRun?: boolean };
    const body = { error: { code, message, ...(mayHaveRun !== undefined && { mayHaveRun }) } };
    return { status: statusOf(code), body };
  }
  const message = "internal error; see the agent's log";
  return { status: 500, body: errorJson("ERR_INTERNAL", message) };
}

/**
 * This check also compares the name, because an application's node comes from another copy of the
 * library.
 */
function isHearsayError(error: unknown): error is HearsayError {
  return error instanceof HearsayError || (error instanceof Error && error.name === "HearsayError");
}

function errorJson(code: string, message: string): ErrorJson {
  return { error: { code, message } };
}

/**
 * Options of requests, and the arguments of handlers.
 * @module
 */
import { utf8Size } from "../../codec/index.ts";
import { checkInteger, checkNames, checkSignal, optionError } from "../../kernel/index.ts";
import type { AbortOptions, AbortSignalLike } from "../../kernel/index.ts";

/** Options of `request`, `requestTo`, `stream` and `streamFrom`. */
export interface RequestOptions extends AbortOptions {
  /**
   * How long the answer may take, in ms, with all attempts. In a stream, how long each value may take that the program waits for.
   * @default 10000
   */
  readonly timeoutMs?: number;
  /**
   * Whether to ask again when a member was lost before it answered. The handler may then run more than once for one request;
   * `isRetry` shows that. @default false
   */
  readonly retry?: boolean;
}

/** What a handler learns beside the value. */
export interface ReceivedRequest {
  /** Name of the member that asks; it can be this node itself. */
  readonly from: string;
  /** The key of the request; `undefined` if this member was asked by its name. */
  readonly key: string | undefined;
  /** Whether a handler may have run for this request before. */
  readonly isRetry: boolean;
  /** Aborts when the answer is no longer needed: after a timeout, an abort, or the death of the member that asked. */
  readonly signal: AbortSignal;
}

/**
 * Answers requests. What it returns, or resolves to, is the answer. An async generator answers with a stream of values.
 * What it throws reaches the member that asked, as an error with the code `ERR_HANDLER`: its `cause` has the message, `name` and
 * `code` of what was thrown.
 */
export type RequestHandler<Value = unknown, Answer = unknown> = (
  value: Value,
  request: ReceivedRequest,
) => Answer | Promise<Answer> | AsyncIterable<Answer>;

/** Options of a request, with the defaults filled in. */
export interface ResolvedRequestOptions {
  readonly timeoutMs: number;
  readonly signal: AbortSignalLike | undefined;
  readonly retry: boolean;
}

// Time for a new owner to take over after a crash.
const DEFAULT_TIMEOUT_MS = 10_000;
// A day. A longer one is most likely a wrong unit.
const LONGEST_TIMEOUT_MS = 86_400_000;

const NAMES: Readonly<Record<keyof RequestOptions, true>> = {
  timeoutMs: true,
  signal: true,
  retry: true,
};

/** @throws HearsayError `ERR_OPTION` */
export function resolveRequestOptions(options: RequestOptions): ResolvedRequestOptions {
  if (typeof options !== "object" || options === null) {
    throw optionError("options", "an object", options);
  }
  checkNames(options, NAMES);
  const { timeoutMs = DEFAULT_TIMEOUT_MS, signal, retry = false } = options;
  checkInteger("timeoutMs", timeoutMs, 1, LONGEST_TIMEOUT_MS);
  if (typeof retry !== "boolean") throw optionError("retry", "true or false", retry);
  checkSignal(signal);
  return { timeoutMs, signal, retry };
}

/** @throws HearsayError `ERR_OPTION` */
export function checkShortText(option: string, text: unknown, maxBytes: number): void {
  if (typeof text === "string" && text !== "" && utf8Size(text) <= maxBytes) return;
  throw optionError(option, `text of 1 to ${maxBytes} bytes`, text);
}

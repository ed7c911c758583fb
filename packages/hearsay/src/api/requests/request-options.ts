/**
 * Options of requests, and the arguments of handlers.
 * @module
 */
import { utf8Size } from "../../core/codec/index.ts";
import {
  CONVERGENCE_MS,
  DAY_MS,
  option,
  optionError,
  callOptionTable,
} from "../../core/kernel/index.ts";
import type { AbortOptions, AbortSignalLike, OptionTable } from "../../core/kernel/index.ts";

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

export const REQUEST_OPTIONS: OptionTable<ResolvedRequestOptions> =
  callOptionTable<ResolvedRequestOptions>(
    {
      // The default leaves time for a new owner to take over after a crash.
      timeoutMs: option.integer(1, DAY_MS, 2 * CONVERGENCE_MS),
      signal: option.rule<AbortSignalLike | undefined>("an AbortSignal", isSignal, undefined),
      retry: option.boolean<boolean>(false),
    },
    { needsObject: true },
  );

function isSignal(value: unknown): boolean {
  return typeof (value as Partial<AbortSignalLike> | null)?.addEventListener === "function";
}

/** @throws HearsayError `ERR_OPTION` */
export function checkShortText(name: string, text: unknown, maxBytes: number): void {
  if (typeof text === "string" && text !== "" && utf8Size(text) <= maxBytes) return;
  throw optionError(name, `a string of 1 to ${maxBytes} bytes`, text);
}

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
   * The timeout of the request in milliseconds, including retries. In a stream, it applies to each
   * wait for the next value.
   * @default 10000
   */
  readonly timeoutMs?: number;
  /**
   * Whether to resend the request if the member is lost before it responds. The handler can then
   * run more than once for one request, and `isRetry` tells it so.
   * @default false
   */
  readonly retry?: boolean;
}

/** The last arguments of a request. The value is optional only if its type allows `undefined`. */
export type RequestArguments<Value> =
  | [value: Value, options?: RequestOptions]
  | (undefined extends Value ? [value?: Value, options?: RequestOptions] : never);

/** The second argument of a request handler. */
export interface ReceivedRequest {
  /** The name of the member that sent the request, which can be this node. */
  readonly from: string;
  /** The key of the request, or `undefined` if the request was addressed to this member by name. */
  readonly key: string | undefined;
  /** Whether a handler may already have run for this request. */
  readonly isRetry: boolean;
  /**
   * Aborts when the response is no longer needed, because the request timed out or was cancelled,
   * or the caller died.
   */
  readonly signal: AbortSignal;
}

/**
 * Handles a request, and returns the response or a promise of it. An async generator responds with
 * a stream of values. If the handler throws, the caller gets an error with the code `ERR_HANDLER`,
 * whose `cause` has the `message`, `name` and `code` of the original error.
 */
export type RequestHandler<Value = unknown, Answer = unknown> = (
  value: Value,
  request: ReceivedRequest,
) => Answer | Promise<Answer> | AsyncIterable<Answer>;

/**
 * A `RequestHandler` as a parameter, from which TypeScript infers only `Value`.
 *
 * With `NoInfer` around the whole function, the handler is checked after `Answer` is known, so
 * `{ status: "ok" }` keeps its literal type. A `const` type parameter would make arrays read-only.
 * The conditional type is always `unknown`: it only lets an annotated handler declare `Value`.
 */
export type HandlerArgument<Value, Answer> = NoInfer<RequestHandler<Value, Answer>> &
  ([Value] extends [unknown] ? unknown : RequestHandler<Value>);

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

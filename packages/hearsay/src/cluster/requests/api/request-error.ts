/**
 * The error of a request that has failed.
 * @module
 */
import { HearsayError } from "../../../core/kernel/index.ts";
import type { ErrorCode } from "../../../core/kernel/index.ts";
import type { RequestFailed } from "../protocol/index.ts";

/**
 * The error with which `request`, `requestTo` and their streams reject. `code` gives the reason,
 * and `mayHaveRun` says whether a retry could run the handler twice.
 */
export class RequestError extends HearsayError {
  override readonly name = "RequestError";
  /**
   * The name of the last member to which the request was sent, or `undefined` if it was never sent.
   */
  readonly member: string | undefined;
  /**
   * Whether the handler may have run or may still run. If `false`, the handler has not run and
   * never will.
   */
  readonly mayHaveRun: boolean;

  constructor(
    code: ErrorCode,
    message: string,
    member: string | undefined,
    mayHaveRun: boolean,
    cause?: unknown,
    received?: unknown,
  ) {
    // A handler's error message is the application's own text, so it may have several lines.
    super(code, message, { cause, received, isMultiline: code === "ERR_HANDLER" });
    this.member = member;
    this.mayHaveRun = mayHaveRun;
  }
}

/** @internal */
export function requestErrorOf({
  code,
  message,
  member,
  mayHaveRun,
  thrown,
}: Omit<RequestFailed, "type" | "id">): RequestError {
  const cause = thrown && Object.assign(new Error(message), { name: thrown.name ?? "Error" });
  if (cause && thrown?.code !== undefined) Object.assign(cause, { code: thrown.code });
  return new RequestError(code, message, member, mayHaveRun, cause);
}

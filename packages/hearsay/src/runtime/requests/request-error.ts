/**
 * Why a request has no answer.
 * @module
 */
import { HearsayError } from "../../kernel/index.ts";
import type { ErrorCode } from "../../kernel/index.ts";

/** Rejections of `request`, `requestTo` and their streams: the `code` says why, `mayHaveRun` whether to ask again is safe. */
export class RequestError extends HearsayError {
  override readonly name = "RequestError";
  /** Name of the member that was asked last; `undefined` if none was. */
  readonly member: string | undefined;
  /** Whether the handler has run, or may have run, or may run yet. If `false`, it has not run and will not. */
  readonly mayHaveRun: boolean;

  constructor(code: ErrorCode, message: string, member: string | undefined, mayHaveRun: boolean) {
    super(code, message);
    this.member = member;
    this.mayHaveRun = mayHaveRun;
  }
}

/** Whether the request was sent, and its answer is lost. */
export function isLost(error: unknown): boolean {
  return error instanceof RequestError && error.code === "ERR_UNANSWERED";
}

/** The same error after an earlier attempt that may have run. */
export function afterLostAttempt(error: unknown): unknown {
  if (!(error instanceof RequestError) || error.mayHaveRun) return error;
  return new RequestError(error.code, error.message, error.member, true);
}

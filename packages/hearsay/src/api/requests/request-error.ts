/**
 * Why a request has no answer.
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";
import type { ErrorCode } from "../../core/kernel/index.ts";

/** Rejections of `request`, `requestTo` and their streams: the `code` says why, `mayHaveRun` whether to ask again is safe. */
export class RequestError extends HearsayError {
  override readonly name = "RequestError";
  /** Name of the member that was asked last; `undefined` if none was. */
  readonly member: string | undefined;
  /** Whether the handler has run, or may have run, or may run yet. If `false`, it has not run and will not. */
  readonly mayHaveRun: boolean;

  constructor(
    code: ErrorCode,
    message: string,
    member: string | undefined,
    mayHaveRun: boolean,
    cause?: unknown,
  ) {
    super(code, message, { cause });
    this.member = member;
    this.mayHaveRun = mayHaveRun;
  }
}

/**
 * Errors for invalid bytes from the network.
 * @module
 */
import type { DecodeReason } from "./decode-reason.ts";
import { HearsayError } from "./errors.ts";

/** V8's limit on the length of stack traces. Other engines lack it. */
const traces = Error as { stackTraceLimit?: number };
const canSkipStack = Object.getOwnPropertyDescriptor(Error, "stackTraceLimit")?.writable === true;

/**
 * Aborts the decoding of one message. Only decoders throw this error, before any state has changed,
 * and the node catches and counts it. It has no stack trace, because capturing one would be the
 * largest cost of a hostile packet.
 */
export class DecodeError extends HearsayError {
  override readonly name = "DecodeError";
  readonly reason: DecodeReason;
  /** The path of the rejected field in a record, such as `scores.player`. @internal */
  field: string | undefined;

  constructor(reason: DecodeReason, message: string) {
    const limit = traces.stackTraceLimit;
    if (canSkipStack) traces.stackTraceLimit = 0;
    super("ERR_DECODE", message);
    if (canSkipStack && limit !== undefined) traces.stackTraceLimit = limit;
    this.reason = reason;
  }
}

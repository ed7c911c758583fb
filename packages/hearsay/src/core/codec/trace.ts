/**
 * The trace headers that a request or a topic's message carries.
 * @module
 */
import { optional, text } from "./field.ts";
import type { Field } from "./field.ts";

/**
 * Bytes of the trace headers that are sent with a request or a message on a topic. If the headers
 * are larger, only `traceparent` is sent.
 */
export const MAX_TRACE_BYTES = 512;

/** Something that can continue the trace of the call that caused it. */
export interface Traced {
  /** The headers of the trace, as JSON. */
  readonly trace?: string | undefined;
}

export function traceField(): Field<string | undefined> {
  return optional(text(MAX_TRACE_BYTES));
}

/**
 * Propagates the caller's trace context to the handler of a request or the subscribers of a topic,
 * using the program's own OpenTelemetry API.
 * @see https://opentelemetry.io/docs/specs/otel/context/api-propagators/
 * @module
 */
import { MAX_TRACE_BYTES, utf8Size } from "../../core/codec/index.ts";
import { optionError } from "../../core/kernel/index.ts";

/** The part of the `@opentelemetry/api` module that hearsay uses. */
export interface Tracing {
  readonly ROOT_CONTEXT: unknown;
  readonly context: { active(): unknown; with(context: never, fn: () => unknown): unknown };
  readonly propagation: {
    inject(context: never, carrier: Record<string, string>): void;
    extract(context: never, carrier: unknown): unknown;
  };
}

/** @throws HearsayError `ERR_OPTION` */
export function checkTracing(tracing: Tracing | undefined): Tracing | undefined {
  const isApi = typeof tracing?.propagation?.inject === "function" && "ROOT_CONTEXT" in tracing;
  if (tracing === undefined || isApi) return tracing;
  throw optionError(
    "tracing",
    'the module of `import * as api from "@opentelemetry/api"`',
    typeof tracing,
  );
}

/**
 * Returns the headers of the active trace as JSON. If they are too long together, only
 * `traceparent` is included.
 */
export function activeTrace({ context, propagation }: Tracing): string | undefined {
  const headers: Record<string, string> = {};
  propagation.inject(context.active() as never, headers);
  const texts = [headers, { traceparent: headers["traceparent"] }].map((one) =>
    JSON.stringify(one),
  );
  return texts.find((text) => text !== "{}" && utf8Size(text) <= MAX_TRACE_BYTES);
}

/** Without a trace, `fn` runs in the root context. */
export function withinTrace<T>(tracing: Tracing, trace: string | undefined, fn: () => T): T {
  const { ROOT_CONTEXT, context, propagation } = tracing;
  const caller = propagation.extract(ROOT_CONTEXT as never, headersOf(trace));
  return context.with(caller as never, fn) as T;
}

function headersOf(trace: string | undefined): Record<string, string> {
  try {
    const entries = Object.entries(JSON.parse(trace ?? "{}") as Record<string, unknown>);
    return Object.fromEntries(entries.map(([name, value]) => [name, String(value)]));
  } catch {
    return {};
  }
}

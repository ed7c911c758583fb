/**
 * Requests and responses as the routes see them: plain objects that come from a socket or from a
 * test.
 *
 *     node:http ──▶ ApiRequest ──▶ route ──▶ Answer ──▶ node:http
 *     Request   ──▶                               ──▶ Response
 *
 * The platform's own `Request` and `Response` would cost an idle agent ten megabytes, more than the
 * node itself.
 * @module
 */
import { ApiError } from "./errors.ts";
import type { Role } from "./roles.ts";
import { jsonParts, textOf } from "./json-pieces.ts";
import type { LongText } from "./json-pieces.ts";

export interface ApiRequest {
  /** The role of the client, once the guard has checked the request. */
  readonly role?: Role;
  readonly method: string;
  /** The request target: a path with its query, or an absolute URL. */
  readonly url: string;
  /** Returns the value of a header. The name must be in lower case. */
  header(name: string): string | undefined;
  /** @throws ApiError `ERR_BODY_TOO_LARGE` */
  body(maxBytes: number): Promise<Uint8Array>;
}

export interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /**
   * A string, or the chunks of a stream. The stream's `return` is called when the client
   * disconnects.
   */
  readonly body: LongText;
}

/** Creates a JSON response. A long response is generated while it is being sent. */
export function jsonAnswer(value: unknown, status = 200): Answer {
  return {
    status,
    headers: { "content-type": "application/json" },
    body: textOf(jsonParts(value)),
  };
}

/** Joins the pieces of a body. @throws ApiError `ERR_BODY_TOO_LARGE` */
export async function readBody(
  pieces: AsyncIterable<Uint8Array>,
  maxBytes: number,
): Promise<Uint8Array> {
  const taken: Uint8Array[] = [];
  let bytes = 0;
  for await (const piece of pieces) {
    bytes += piece.length;
    if (bytes > maxBytes) {
      throw new ApiError("ERR_BODY_TOO_LARGE", `body: expected at most ${maxBytes} bytes`);
    }
    taken.push(piece);
  }
  return Buffer.concat(taken);
}

export function fromFetch(request: Request): ApiRequest {
  return {
    method: request.method,
    url: request.url,
    header: (name) => request.headers.get(name) ?? undefined,
    body: (maxBytes) => readBody((request.body ?? []) as AsyncIterable<Uint8Array>, maxBytes),
  };
}

export function toResponse({ status, headers, body }: Answer): Response {
  if (status === 304) return new Response(null, { status, headers });
  if (typeof body === "string") return new Response(body, { status, headers });
  const encoder = new TextEncoder();
  const stream = new ReadableStream<Uint8Array>({
    async pull(controller) {
      const { done, value } = await body.next();
      if (done === true) controller.close();
      else controller.enqueue(encoder.encode(value));
    },
    async cancel() {
      await body.return?.();
    },
  });
  return new Response(stream, { status, headers });
}

/**
 * A route consists of a path, schemas for its input and its response, and a handler.
 *
 *     schemas ──▶ types of the handler ──▶ a validated body, a type-checked response
 *        └──────▶ /openapi.json
 *
 * The functions that create a route require its schemas, so every route has them. A handler runs
 * within one event-loop iteration, so it must return a `Listing` for any list that can be long.
 * @module
 */
import type { ErrorCode } from "hearsay";
import type * as z from "zod";
import { unlessNotModified } from "./conditions.ts";
import { ApiError } from "./errors.ts";
import type { ApiErrorCode } from "./errors.ts";
import { jsonAnswer } from "./exchange.ts";
import type { Answer, ApiRequest } from "./exchange.ts";
import type { Listed, LongText } from "./json-pieces.ts";
import { bodyText, parseBody } from "./json-value.ts";
import { ignoredInBody, withIgnoredHeader, queryOf } from "./parameters.ts";
import type { Role } from "./roles.ts";
import { isTurnOver, nextTurn } from "../../turns.ts";

/**
 * The maximum size of a request body, in bytes. A larger body is refused with `ERR_BODY_TOO_LARGE`.
 * A body is parsed and validated in one event-loop iteration.
 */
export const MAX_BODY_BYTES = 16 * 1024;

/**
 * An error code that a route can return, in addition to the codes that any request can fail with.
 */
export type RouteErrorCode = ApiErrorCode | ErrorCode;

export interface Route extends RouteHead<string> {
  readonly params: readonly string[];
  readonly body?: BodyKind;
  readonly answer: AnswerKind;
  serve(request: ApiRequest, params: Readonly<Record<string, string>>): Promise<Answer> | Answer;
}

/** A body in JSON, or bytes that are not interpreted. */
export type BodyKind =
  | { readonly schema: z.ZodType; readonly maxBytes: number }
  | { readonly bytes: string; readonly maxBytes: number };

/** One JSON value, a text, or a stream of server-sent events whose data are JSON. */
export type AnswerKind =
  | { readonly kind: "json" | "events"; readonly schema: z.ZodType }
  | { readonly kind: "text"; readonly type: string };

type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";

interface RouteHead<P extends string> {
  readonly method: Method;
  /** The path, with parameters written as in `/v1/members/{name}`. */
  readonly path: P;
  /** The operation id, which names the route in clients generated from the OpenAPI document. */
  readonly operation: string;
  /**
   * The weakest role that may use the route. A route for `anyone` needs no token and has no rate
   * limit.
   */
  readonly role: Role;
  readonly summary: string;
  readonly errors?: readonly RouteErrorCode[];
  /**
   * Whether the route supports `If-Match` and `If-None-Match`. For a GET, these headers are
   * compared with the `etag` of the response.
   */
  readonly isConditional?: boolean;
  /**
   * The schemas of the query parameters. Each schema receives a string, or `undefined` if the
   * parameter is absent.
   */
  readonly query?: QuerySchemas;
}

type QuerySchemas = Readonly<Record<string, z.ZodType>>;

/** Derives the parameters from a path: `"/v1/members/{name}"` gives `{ name: string }`. */
type ParamsOf<P extends string> = P extends `${string}{${infer Name}}${infer Rest}`
  ? Readonly<Record<Name, string>> & ParamsOf<Rest>
  : Readonly<Record<never, string>>;

interface Call<P extends string, Body, Q extends QuerySchemas = Record<never, never>> {
  readonly params: ParamsOf<P>;
  readonly body: Body;
  readonly query: { readonly [K in keyof Q]: z.output<Q[K]> };
  readonly request: ApiRequest;
  /** Additional headers for a JSON response, which the handler may set. */
  readonly answerHeaders: Record<string, string>;
}

type Result<A extends z.ZodType> = z.input<A> | Listed<z.input<A>>;

interface JsonRoute<
  P extends string,
  A extends z.ZodType,
  Q extends QuerySchemas,
> extends RouteHead<P> {
  readonly answer: A;
  readonly query?: Q;
}

interface BodilessRoute<
  M extends Method,
  P extends string,
  A extends z.ZodType,
  Q extends QuerySchemas,
> extends JsonRoute<P, A, Q> {
  readonly method: M;
  handle(call: Call<P, undefined, Q>): Result<A> | Promise<Result<A>>;
}

/** A route that changes nothing. */
export function readingRoute<
  P extends string,
  A extends z.ZodType,
  Q extends QuerySchemas = Record<never, never>,
>(route: BodilessRoute<"GET", P, A, Q>): Route {
  return bodilessRoute(route);
}

/** A route that performs an action and takes no body. */
export function actionRoute<
  P extends string,
  A extends z.ZodType,
  Q extends QuerySchemas = Record<never, never>,
>(route: BodilessRoute<Exclude<Method, "GET">, P, A, Q>): Route {
  return bodilessRoute(route);
}

function bodilessRoute<P extends string, A extends z.ZodType, Q extends QuerySchemas>(
  route: BodilessRoute<Method, P, A, Q>,
): Route {
  const { handle, answer, ...head } = route;
  return {
    ...head,
    params: paramsOf(head.path),
    answer: { kind: "json", schema: answer },
    serve: (request, params) => answerOf(callOf(head, request, params, undefined), handle),
  };
}

/** A route with a body in JSON. */
export function writingRoute<
  P extends string,
  B extends z.ZodType,
  A extends z.ZodType,
  Q extends QuerySchemas = Record<never, never>,
>(
  route: JsonRoute<P, A, Q> & {
    readonly body: B;
    handle(call: Call<P, z.output<B>, Q>): Result<A> | Promise<Result<A>>;
  },
): Route {
  const { handle, answer, body: schema, ...head } = route;
  return {
    ...head,
    params: paramsOf(head.path),
    body: { schema, maxBytes: MAX_BODY_BYTES },
    answer: { kind: "json", schema: answer },
    serve: async (request, params) => {
      const bytes = await readJson(request);
      if (isTurnOver()) await nextTurn();
      const json = parseBody(bodyText(bytes), "JSON");
      const ignored = ignoredInBody(json, schema, head.query);
      const call = callOf(head, request, params, checkedBody(json, schema));
      if (isTurnOver()) await nextTurn();
      return withIgnoredHeader(await answerOf(call, handle), ignored);
    },
  };
}

/** A route whose body is bytes of any type; `bytes` describes them. */
export function bytesRoute<
  P extends string,
  A extends z.ZodType,
  Q extends QuerySchemas = Record<never, never>,
>(
  route: JsonRoute<P, A, Q> & {
    readonly bytes: string;
    readonly maxBytes: number;
    handle(call: Call<P, Uint8Array, Q>): Result<A> | Promise<Result<A>>;
  },
): Route {
  const { handle, answer, bytes, maxBytes, ...head } = route;
  return {
    ...head,
    params: paramsOf(head.path),
    body: { bytes, maxBytes },
    answer: { kind: "json", schema: answer },
    serve: async (request, params) => {
      const body = await request.body(maxBytes);
      if (isTurnOver()) await nextTurn();
      return answerOf(callOf(head, request, params, body), handle);
    },
  };
}

/** A route that responds with text of a custom content type. */
export function textRoute<P extends string, Q extends QuerySchemas = Record<never, never>>(
  route: RouteHead<P> & {
    readonly type: string;
    /** The response headers other than `content-type`. */
    readonly headers?: Answer["headers"];
    readonly query?: Q;
    handle(call: Call<P, undefined, Q>): string | Promise<LongText>;
  },
): Route {
  const { handle, type, headers, ...head } = route;
  return {
    ...head,
    params: paramsOf(head.path),
    answer: { kind: "text", type },
    serve: (request, params) => {
      const finish = (body: LongText): Answer => {
        return { status: 200, headers: { ...headers, "content-type": type }, body };
      };
      const result = handle(callOf(head, request, params, undefined));
      return typeof result === "string" ? finish(result) : result.then(finish);
    },
  };
}

/** A route that answers with server-sent events, each with a value of the schema as its data. */
export function eventsRoute<P extends string, Q extends QuerySchemas = Record<never, never>>(
  route: RouteHead<P> & {
    readonly events: z.ZodType;
    readonly query?: Q;
    handle(call: Call<P, undefined, Q>): AsyncIterator<string, void>;
  },
): Route {
  const { handle, events, ...head } = route;
  const headers = { "content-type": "text/event-stream", "cache-control": "no-store" };
  return {
    ...head,
    params: paramsOf(head.path),
    answer: { kind: "events", schema: events },
    serve: (request, params) => {
      // A GET route also serves HEAD, which must not open a stream because no client would ever end
      // it.
      if (request.method === "HEAD") return { status: 200, headers, body: "" };
      const body = handle(callOf(head, request, params, undefined));
      return { status: 200, headers, body };
    },
  };
}

function answerOf<C extends Pick<Call<string, unknown>, "request" | "answerHeaders">>(
  call: C,
  handle: (call: C) => unknown,
): Promise<Answer> | Answer {
  const { request, answerHeaders } = call;
  const finish = (value: unknown): Answer => {
    const plain = jsonAnswer(value);
    const answer = { ...plain, headers: { ...plain.headers, ...answerHeaders } };
    const { etag } = answerHeaders;
    const isReading = request.method === "GET" || request.method === "HEAD";
    return etag !== undefined && isReading ? unlessNotModified(request, answer, etag) : answer;
  };
  const result = handle(call);
  if (!(result instanceof Promise)) return finish(result);
  return result.then(async (value) => {
    // Many requests may have waited for the same event, so they may need more than one event-loop
    // iteration.
    if (isTurnOver()) await nextTurn();
    return finish(value);
  });
}

function paramsOf(path: string): string[] {
  return [...path.matchAll(/\{(\w+)\}/gu)].map(([, name]) => name as string);
}

/** @throws ApiError `ERR_QUERY` */
function callOf<P extends string, Body, Q extends QuerySchemas>(
  { query }: { readonly path: P; readonly query?: Q },
  request: ApiRequest,
  params: Readonly<Record<string, string>>,
  body: Body,
): Call<P, Body, Q> {
  const read = query === undefined ? {} : readQuery(request.url, query);
  return {
    params: params as ParamsOf<P>,
    body,
    query: read as Call<P, Body, Q>["query"],
    request,
    answerHeaders: {},
  };
}

/** @throws ApiError `ERR_QUERY` */
function readQuery(url: string, schemas: QuerySchemas): Record<string, unknown> {
  const given = queryOf(url);
  const entries = Object.entries(schemas).map(([name, schema]) => {
    const [text, ...others] = new Set(given.getAll(name));
    if (others.length > 0) throw new ApiError("ERR_QUERY", `${name}: expected one value, got more`);
    const result = schema.safeParse(text);
    if (result.success) return [name, result.data] as const;
    const issueText = result.error.issues[0]?.message ?? "a value as documented";
    // zod's own messages already contain "expected", so that prefix is removed.
    const rule = issueText.replace(/^[A-Z][^:]*: expected /u, "");
    throw new ApiError("ERR_QUERY", `${name}: expected ${rule}`);
  });
  return Object.fromEntries(entries);
}

/** @throws ApiError */
function readJson(request: ApiRequest): Promise<Uint8Array> {
  const type = request.header("content-type") ?? "";
  if (/^application\/json(?:;|$)/iu.test(type)) return request.body(MAX_BODY_BYTES);
  const received = type === "" ? "none" : type;
  throw new ApiError("ERR_MEDIA_TYPE", `Content-Type: expected application/json, got ${received}`);
}

/** @throws ApiError `ERR_BODY` */
function checkedBody<T extends z.ZodType>(json: unknown, schema: T): z.output<T> {
  const result = schema.safeParse(json);
  if (result.success) return result.data;
  const issue = result.error.issues[0];
  const path = issue?.path.join(".") || "body";
  throw new ApiError("ERR_BODY", `${path}: ${issue?.message ?? "does not match the schema"}`);
}

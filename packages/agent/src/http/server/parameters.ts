/**
 * Handles parameters that a route does not know.
 *
 *     ?ttl=5      resembles ttlMs: refused, because the request would not do what was meant
 *     ?_=17       any other name: the request is served, and the Hearsay-Ignored header lists it
 *
 * @module
 */
import { nearestName } from "hearsay/internal";
import type * as z from "zod";
import { ApiError } from "./errors.ts";
import type { Answer, ApiRequest } from "./exchange.ts";

/**
 * The maximum number of unknown query parameters or body fields. A request with more is refused,
 * because each unknown name is compared with all known names.
 */
const MAX_UNKNOWN_PARAMETERS = 32;
/**
 * The number of characters of an unknown name that are compared and shown. All known names are
 * shorter.
 */
const NAME_CHARS = 40;

const IGNORED_HEADER = "hearsay-ignored";
const UNIT = /(?:ms|millis|milliseconds|secs?|seconds|s)$/u;

type Schemas = Readonly<Record<string, z.ZodType>>;

export function queryOf(url: string): URLSearchParams {
  return new URLSearchParams(/\?([^#]*)/u.exec(url)?.[1] ?? "");
}

export function hasBody(request: ApiRequest): boolean {
  const isEmpty = (request.header("content-length") ?? "0") === "0";
  return !isEmpty || request.header("transfer-encoding") !== undefined;
}

/**
 * Returns the names of the query parameters that the route ignores.
 * @throws ApiError `ERR_QUERY`
 */
export function ignoredInQuery(url: string, query: Schemas = {}, body?: z.ZodType): string[] {
  if (!url.includes("?")) return [];
  const unknown = [...new Set(queryOf(url).keys())].filter((name) => !Object.hasOwn(query, name));
  const elsewhere = { names: Object.keys(fieldsOf(body) ?? {}), place: "in the body" };
  return checked("ERR_QUERY", "", unknown, Object.keys(query), elsewhere);
}

/**
 * The fields of a body that its schema does not have, as `body.name`.
 * @throws ApiError `ERR_BODY`
 */
export function ignoredInBody(
  value: unknown,
  schema: z.ZodType,
  query: Schemas = {},
  path = "body.",
): string[] {
  const fields = fieldsOf(schema);
  if (fields === undefined || typeof value !== "object" || value === null) return [];
  if (Array.isArray(value)) return [];
  const unknown = Object.keys(value).filter((name) => !Object.hasOwn(fields, name));
  const elsewhere = { names: Object.keys(query), place: "in the query" };
  const inner = Object.entries(fields).flatMap(([name, field]) => {
    return ignoredInBody((value as Record<string, unknown>)[name], field, {}, `${path}${name}.`);
  });
  return [...checked("ERR_BODY", path, unknown, Object.keys(fields), elsewhere), ...inner];
}

/** Adds a response header that lists the ignored parameters. */
export function withIgnoredHeader(answer: Answer, ignored: readonly string[]): Answer {
  if (ignored.length === 0) return answer;
  // The names come from the client. Converting them to bytes first replaces lone surrogates, which
  // `encodeURIComponent` rejects.
  const names = ignored.map((name) => encodeURIComponent(Buffer.from(name).toString()));
  const all = [...names, answer.headers[IGNORED_HEADER] ?? []].flat().join(", ");
  return { ...answer, headers: { ...answer.headers, [IGNORED_HEADER]: all } };
}

function checked(
  code: "ERR_QUERY" | "ERR_BODY",
  path: string,
  unknown: readonly string[],
  known: readonly string[],
  elsewhere: { readonly names: readonly string[]; readonly place: string },
): string[] {
  if (unknown.length > MAX_UNKNOWN_PARAMETERS) {
    const message = `expected at most ${MAX_UNKNOWN_PARAMETERS} unknown parameters, got ${unknown.length}`;
    throw new ApiError(code, `${message}; /openapi.json lists the supported parameters`);
  }
  return unknown.map((whole) => {
    const name = whole.slice(0, NAME_CHARS);
    const [here, there] = [meantBy(name, known), meantBy(name, elsewhere.names)];
    if (here === undefined && there === undefined) return path + name;
    const meant = here ?? `${there} ${elsewhere.place}`;
    throw new ApiError(code, `${path}${name}: unknown parameter; did you mean ${meant}?`);
  });
}

/** Finds a known name that differs only in case, separators or unit, or by a typo. */
function meantBy(name: string, known: readonly string[]): string | undefined {
  const stem = (text: string): string => plain(text).replace(UNIT, "");
  const same = known.find((other) => stem(other) === stem(name));
  // Short names are not checked for typos, because any short name is one typo away from another,
  // such as a cache buster's `t` from `to`.
  if (same !== undefined || name.length < 3) return same;
  const longer = known.filter((other) => other.length >= 3);
  return nearestName(plain(name), longer);
}

function plain(name: string): string {
  return name.toLowerCase().replaceAll(/[-_]/gu, "");
}

/** Returns the fields of an object schema, even if the schema is optional or has a default. */
function fieldsOf(schema: z.ZodType | undefined): Schemas | undefined {
  const { shape, innerType } = (schema?.def ?? {}) as { shape?: Schemas; innerType?: z.ZodType };
  return innerType === undefined ? shape : fieldsOf(innerType);
}

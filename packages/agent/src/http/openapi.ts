/**
 * Generates the API's OpenAPI 3.1 document from the request and response schemas of its routes.
 * @module
 */
import * as z from "zod";
import { errorSchema } from "../answers/errors.ts";
import { eventSchema } from "../answers/events.ts";
import { keysSchema } from "../answers/keys.ts";
import { memberSchema, reasonSchema } from "../answers/members.ts";
import { topicMessageSchema } from "../answers/topics.ts";
import { statusOf } from "./server/errors.ts";
import { explanationSchema } from "./routes/explain-json.ts";
import { rolesFrom, TOKENS } from "./server/roles.ts";
import type { TokenRole } from "./server/roles.ts";
import type { AnswerKind, BodyKind, Route, RouteErrorCode } from "./server/route.ts";
import { nextTurn } from "../turns.ts";

/**
 * The API version, as in the paths. It changes when a part of the API is removed or changes its
 * meaning.
 */
const API_VERSION = "1";

type Json = Readonly<Record<string, unknown>>;

/** The schemas that are named components of the document. All other schemas are inlined. */
const NAMED: Readonly<Record<string, z.ZodType>> = {
  Error: errorSchema,
  Event: eventSchema,
  Explanation: explanationSchema,
  Keys: keysSchema,
  Member: memberSchema,
  Reason: reasonSchema,
  TopicMessage: topicMessageSchema,
};

/** The temporary registry id of the schema that is being converted. */
const HERE = "here";

/** The errors that any request can fail with. */
const COMMON_ERRORS: readonly RouteErrorCode[] = ["ERR_CONDITION", "ERR_HOST", "ERR_INTERNAL"];

/** The additional errors of routes that need a token. */
const GUARD_ERRORS: readonly RouteErrorCode[] = [
  "ERR_FORBIDDEN",
  "ERR_ORIGIN",
  "ERR_TOKEN",
  "ERR_TOO_MANY_REQUESTS",
];

/** Generated clients use these names, so they must not change. */
const SCHEMES: Readonly<Record<TokenRole, string>> = {
  read: "readToken",
  app: "appToken",
  admin: "token",
};

const DESCRIPTION =
  "The HTTP API of a hearsay agent: members, tags, keys, events, topics, maps, jobs and locks. Error codes are stable, but messages may change. Responses may gain new fields.";

/** Builds the document, yielding to the event loop before each schema and each route. */
export async function openApiDocument(routes: readonly Route[]): Promise<Json> {
  const paths: Record<string, Record<string, Json>> = {};
  const schemas: Record<string, Json> = {};
  for (const [name, schema] of Object.entries(NAMED)) {
    await nextTurn();
    schemas[name] = writtenOut(schema, "output");
  }
  for (const route of routes) {
    await nextTurn();
    (paths[route.path] ??= {})[route.method.toLowerCase()] = operationOf(route);
  }
  return {
    openapi: "3.1.0",
    info: { title: "hearsay agent", version: API_VERSION, description: DESCRIPTION },
    servers: [{ url: "http://127.0.0.1:7980" }],
    paths,
    components: {
      schemas,
      securitySchemes: Object.fromEntries(
        rolesFrom("read").map((role) => {
          const description = `the agent's ${TOKENS[role].name} (${TOKENS[role].flag})`;
          return [SCHEMES[role], { type: "http", scheme: "bearer", description }];
        }),
      ),
    },
  };
}

function operationOf(route: Route): Json {
  const {
    operation,
    summary,
    params,
    body,
    answer,
    errors = [],
    role,
    isConditional = false,
    query = {},
  } = route;
  const guards = role === "anyone" ? [] : GUARD_ERRORS;
  const queryErrors: RouteErrorCode[] = Object.keys(query).length > 0 ? ["ERR_QUERY"] : [];
  const inPath = params.map((name) => {
    return { name, in: "path", required: true, schema: { type: "string" } };
  });
  const inQuery = Object.entries(query).map(([name, schema]) => {
    return { name, in: "query", schema: schemaOf(schema, "input") };
  });
  const inHead = (isConditional ? ["If-Match", "If-None-Match"] : []).map((name) => {
    return { name, in: "header", schema: { type: "string" } };
  });
  const parameters = [...inPath, ...inQuery, ...inHead];
  return {
    operationId: operation,
    summary,
    // An agent on loopback may have no token.
    security:
      role === "anyone" ? [] : [{}, ...rolesFrom(role).map((one) => ({ [SCHEMES[one]]: [] }))],
    ...(parameters.length > 0 && { parameters }),
    ...(body !== undefined && { requestBody: { required: true, content: bodyContent(body) } }),
    responses: {
      "200": { description: summary, content: answerContent(answer) },
      ...errorResponses([
        ...(isConditional ? (["ERR_PRECONDITION"] as const) : []),
        ...errors,
        ...bodyErrors(body),
        ...queryErrors,
        ...guards,
        ...COMMON_ERRORS,
      ]),
    },
  };
}

function bodyContent(body: BodyKind): Json {
  if ("schema" in body) {
    return { "application/json": { schema: schemaOf(body.schema, "input") } };
  }
  const schema = { description: body.bytes, maxLength: body.maxBytes };
  return { "application/octet-stream": { schema } };
}

function bodyErrors(body: BodyKind | undefined): readonly RouteErrorCode[] {
  if (body === undefined) return [];
  return "schema" in body
    ? ["ERR_BODY", "ERR_MEDIA_TYPE", "ERR_BODY_TOO_LARGE"]
    : ["ERR_BODY_TOO_LARGE"];
}

function answerContent(answer: AnswerKind): Json {
  switch (answer.kind) {
    case "json":
      return { "application/json": { schema: schemaOf(answer.schema, "output") } };
    case "events":
      // OpenAPI 3.1 cannot describe an event stream, so the schema describes the data of a single
      // event.
      return { "text/event-stream": { schema: schemaOf(answer.schema, "output") } };
    case "text":
      return { [answer.type]: { schema: { type: "string" } } };
  }
}

/** Returns one response per HTTP status, listing the error codes that have this status. */
function errorResponses(codes: readonly RouteErrorCode[]): Json {
  const byStatus = new Map<number, Set<RouteErrorCode>>();
  for (const code of codes) {
    const status = statusOf(code);
    byStatus.set(status, (byStatus.get(status) ?? new Set()).add(code));
  }
  const statuses = [...byStatus].toSorted(([a], [b]) => a - b);
  const content = { "application/json": { schema: { $ref: ref("Error") } } };
  return Object.fromEntries(
    statuses.map(([status, own]) => {
      return [status, { description: [...own].toSorted().join(", "), content }];
    }),
  );
}

function ref(name: string): string {
  return `#/components/schemas/${name}`;
}

/** Returns a reference for a named schema, and an inline definition for any other schema. */
function schemaOf(schema: z.ZodType, io: "input" | "output"): Json {
  const name = nameOf(schema);
  return name === undefined ? writtenOut(schema, io) : { $ref: ref(name) };
}

function nameOf(schema: unknown): string | undefined {
  return Object.keys(NAMED).find((name) => NAMED[name] === schema);
}

/**
 * Converts a schema to JSON Schema, with references to the named schemas that it contains. Only
 * those named schemas are registered, because converting each one is slow.
 */
function writtenOut(schema: z.ZodType, io: "input" | "output"): Json {
  const registry = z.registry<{ id: string }>();
  for (const part of partsOf(schema, new Set())) {
    const id = part === schema ? HERE : nameOf(part);
    if (id !== undefined) registry.add(part, { id });
  }
  const override = io === "output" ? open : plain;
  const { schemas } = z.toJSONSchema(registry, { uri: ref, io, override });
  return bare(schemas[HERE] as Json);
}

/** Collects the schema and all schemas nested in it. */
function partsOf(schema: z.ZodType, found: Set<z.ZodType>): Set<z.ZodType> {
  if (found.has(schema)) return found;
  found.add(schema);
  const { shape = {}, ...others } = schema.def as { shape?: object };
  for (const part of [...Object.values(shape), ...Object.values(others).flat()]) {
    if (part instanceof z.ZodType) partsOf(part, found);
  }
  return found;
}

function bare(schema: object): Json {
  const { $schema: _schema, $id: _id, ...rest } = schema as Record<string, unknown>;
  return rest;
}

/** The part of the argument of zod's `override` callback that is used here. */
interface Written {
  readonly jsonSchema: { format?: string; pattern?: string; additionalProperties?: unknown };
}

/** Removes the 300-character pattern of a date-time, which only repeats `format`. */
function plain({ jsonSchema }: Written): void {
  if (jsonSchema.format === "date-time") delete jsonSchema.pattern;
}

/** Allows additional properties, because responses may gain new fields. */
function open(written: Written): void {
  plain(written);
  if (written.jsonSchema.additionalProperties === false)
    delete written.jsonSchema.additionalProperties;
}

/**
 * The API as an OpenAPI 3.1 document, made of the schemas that its routes check and answer with.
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

/** The version in the paths. It changes when something is removed, or changes its meaning. */
const API_VERSION = "1";

type Json = Readonly<Record<string, unknown>>;

/** Schemas that have a name in the document; all others stand where they are used. */
const NAMED: Readonly<Record<string, z.ZodType>> = {
  Error: errorSchema,
  Event: eventSchema,
  Explanation: explanationSchema,
  Keys: keysSchema,
  Member: memberSchema,
  Reason: reasonSchema,
  TopicMessage: topicMessageSchema,
};

/** Stands for a schema without a name while it is written out. */
const HERE = "here";

/** What any request can be refused with. */
const COMMON_ERRORS: readonly RouteErrorCode[] = ["ERR_CONDITION", "ERR_HOST", "ERR_INTERNAL"];

/** Routes that need a token have these responses, too. */
const GUARD_ERRORS: readonly RouteErrorCode[] = [
  "ERR_FORBIDDEN",
  "ERR_ORIGIN",
  "ERR_TOKEN",
  "ERR_TOO_MANY_REQUESTS",
];

/** Generated clients of 0.3 know the admin token as `token`. */
const SCHEMES: Readonly<Record<TokenRole, string>> = {
  read: "readToken",
  app: "appToken",
  admin: "token",
};

const DESCRIPTION =
  "The HTTP API of a hearsay agent: members, tags, keys, events, topics, maps, jobs and locks. Error codes are stable, but messages may change. Responses may gain new fields.";

/** Takes many turns of the event loop. */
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
      // OpenAPI 3.1 has no word for a stream of events: this is the data of each.
      return { "text/event-stream": { schema: schemaOf(answer.schema, "output") } };
    case "text":
      return { [answer.type]: { schema: { type: "string" } } };
  }
}

/** One response a status, with the codes that go with it. */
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

/** A schema where it is used. */
function schemaOf(schema: z.ZodType, io: "input" | "output"): Json {
  const name = nameOf(schema);
  return name === undefined ? writtenOut(schema, io) : { $ref: ref(name) };
}

function nameOf(schema: unknown): string | undefined {
  return Object.keys(NAMED).find((name) => NAMED[name] === schema);
}

/** With references to the schemas in it that have a name. Only those are converted with it: each takes its time. */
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

/** The schema, and all that it is made of. */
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

/** The other fields that `override` gets of a schema are not needed. */
interface Written {
  readonly jsonSchema: { format?: string; pattern?: string; additionalProperties?: unknown };
}

/** Removes the pattern of 300 characters, which only repeats `format`. */
function plain({ jsonSchema }: Written): void {
  if (jsonSchema.format === "date-time") delete jsonSchema.pattern;
}

/** Answers may get new fields. */
function open(written: Written): void {
  plain(written);
  if (written.jsonSchema.additionalProperties === false)
    delete written.jsonSchema.additionalProperties;
}

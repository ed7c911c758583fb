/**
 * Requests over HTTP.
 *
 *     POST /v1/requests/:name          sends a request to the owner of a key, or to a member
 *     POST /v1/requests/:name/parts    does the same, but streams the response in parts
 *     POST /v1/handlers/:name          streams the requests with this name to a client
 *     POST /v1/answers/:id             answers a request
 *     POST /v1/answers/:id/error       fails a request
 *
 * @see docs/http-api.md
 * @module
 */
import type { HearsayNode, RequestOptions } from "hearsay";
import * as z from "zod";
import { failureSchema } from "../../answers/errors.ts";
import { answerValueSchema, VALUE_FIELDS, handlerEventSchema } from "../../answers/requests.ts";
import type { HandlerEventJson } from "../../answers/requests.ts";
import { ClientHandlers } from "./client-handlers.ts";
import { ApiError } from "../server/errors.ts";
import { openFeed } from "../server/feed.ts";
import { checkPublicName } from "./coordination/held-rings.ts";
import { msParameter } from "./coordination/job-routes.ts";
import { MAX_REQUEST_VALUE_BYTES, VALUE_BODY } from "./request-values.ts";
import { valueJson, valueOfBody } from "./request-values.ts";
import { bytesRoute, eventsRoute, writingRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";
import type { StreamSlots } from "../server/stream-slots.ts";
import { isTurnOver, nextTurn } from "../../turns.ts";
import { withBody } from "../server/with-body.ts";

export type RequestNode = Pick<
  HearsayNode,
  "handle" | "request" | "requestTo" | "stream" | "streamFrom"
>;

const ASKING_QUERY = {
  key: z.string().optional().describe("send the request to the member that owns this key"),
  member: z.string().optional().describe("send the request to the member with this name"),
  timeoutMs: msParameter("how long to wait for the response (default: 10000)"),
  retry: z
    .enum(["true", "false"], "true or false")
    .optional()
    .describe("retry if the member fails; the handler may then run twice"),
};

type AskingQuery = { readonly [K in keyof typeof ASKING_QUERY]: string | undefined };

const partSchema = z.lazy(() =>
  z.discriminatedUnion("type", [
    z.object({ type: z.literal("part"), ...VALUE_FIELDS }),
    z.object({ type: z.literal("end") }),
    failureSchema,
  ]),
);

const BODY = { bytes: VALUE_BODY, maxBytes: MAX_REQUEST_VALUE_BYTES };
const answered = z.lazy(() => z.object({ id: z.string() }));

export function requestRoutes(node: RequestNode, slots: StreamSlots): readonly Route[] {
  return [
    bytesRoute({
      method: "POST",
      path: "/v1/requests/{name}",
      operation: "request",
      role: "app",
      summary: "send a request to the owner of a key or to a member, and wait for the response",
      ...BODY,
      query: ASKING_QUERY,
      answer: answerValueSchema,
      errors: [
        "ERR_HANDLER",
        "ERR_NO_HANDLER",
        "ERR_NO_OWNER",
        "ERR_OPTION",
        "ERR_QUERY",
        "ERR_QUEUE_FULL",
        "ERR_TIMEOUT",
        "ERR_UNANSWERED",
        "ERR_UNKNOWN_MEMBER",
      ],
      handle: async ({ params: { name }, query, body, request }) => {
        const [target, options] = questionOf(name, query);
        const value = valueOfBody(request, body);
        if (isTurnOver()) await nextTurn();
        return valueJson(
          await (query.key === undefined
            ? node.requestTo(target, name, value, options)
            : node.request(name, target, value, options)),
        );
      },
    }),
    partsRoute(node, slots),
    ...answeringRoutes(new ClientHandlers(node), slots),
  ];
}

function partsRoute(node: RequestNode, slots: StreamSlots): Route {
  return withValue((value) =>
    eventsRoute({
      method: "POST",
      path: "/v1/requests/{name}/parts",
      operation: "requestParts",
      role: "app",
      summary: "send a request to a handler that responds with a stream",
      query: ASKING_QUERY,
      events: partSchema,
      errors: ["ERR_OPTION", "ERR_QUERY", "ERR_TOO_MANY_STREAMS"],
      handle: ({ params: { name }, query }) =>
        openFeed<z.input<typeof partSchema>>(slots, (feed) => {
          const [target, asked] = questionOf(name, query);
          const gone = new AbortController();
          const options = { ...asked, signal: gone.signal };
          const parts =
            query.key === undefined
              ? node.streamFrom(target, name, value, options)
              : node.stream(name, target, value, options);
          async function* events(): AsyncGenerator<z.input<typeof partSchema>, void> {
            try {
              for await (const part of parts) {
                if (isTurnOver()) await nextTurn();
                yield { type: "part", ...valueJson(part) };
              }
              feed.push({ type: "end" });
              feed.end();
            } catch (error) {
              feed.fail(error);
            }
          }
          feed.onEnd(() => gone.abort());
          feed.openWith(events());
        }),
    }),
  );
}

/**
 * Parses the body as a separate step, so that the event loop can run before the request is served.
 */
function withValue(routeFor: (value: unknown) => Route): Route {
  return withBody(BODY, (body) => ({
    ...routeFor(undefined),
    serve: async (request, params) => {
      const value = valueOfBody(request, body);
      if (isTurnOver()) await nextTurn();
      return routeFor(value).serve(request, params);
    },
  }));
}

function answeringRoutes(handlers: ClientHandlers, slots: StreamSlots): readonly Route[] {
  return [
    eventsRoute({
      method: "POST",
      path: "/v1/handlers/{name}",
      operation: "handleRequests",
      role: "app",
      summary:
        "handle the requests with this name while connected; among several clients of one agent, the least busy one gets each request",
      events: handlerEventSchema,
      errors: ["ERR_OPTION", "ERR_QUERY", "ERR_TOO_MANY_STREAMS"],
      handle: ({ params: { name } }) =>
        openFeed<HandlerEventJson>(slots, (feed) => {
          checkPublicName(name);
          feed.push({ type: "open", name });
          handlers.add(name, feed);
        }),
    }),
    bytesRoute({
      method: "POST",
      path: "/v1/answers/{id}",
      operation: "answerRequest",
      role: "app",
      summary: "answer a request",
      ...BODY,
      answer: answered,
      errors: ["ERR_NOT_FOUND"],
      handle: async ({ params: { id }, body, request }) => {
        const value = valueOfBody(request, body);
        if (isTurnOver()) await nextTurn();
        handlers.take(id).resolve(value);
        return { id };
      },
    }),
    writingRoute({
      method: "POST",
      path: "/v1/answers/{id}/error",
      operation: "failRequest",
      role: "app",
      summary: "fail a request; the caller gets ERR_HANDLER",
      body: z.strictObject({ message: z.string(), code: z.string().optional() }),
      answer: answered,
      errors: ["ERR_NOT_FOUND"],
      handle: ({ params: { id }, body: { message, code } }) => {
        handlers.take(id).reject(Object.assign(new Error(message), { code }));
        return { id };
      },
    }),
  ];
}

/**
 * Returns the target of a request (a key or a member name) and the request's options.
 * @throws ApiError `ERR_QUERY`
 */
function questionOf(name: string, query: AskingQuery): [target: string, RequestOptions] {
  checkPublicName(name);
  const { key, member, timeoutMs, retry } = query;
  const target = key ?? member;
  if (target === undefined || (key !== undefined && member !== undefined)) {
    const got = target === undefined ? "neither" : "both";
    throw new ApiError("ERR_QUERY", `expected key or member, got ${got}`);
  }
  return [target, { retry: retry === "true", ...(timeoutMs && { timeoutMs: Number(timeoutMs) }) }];
}

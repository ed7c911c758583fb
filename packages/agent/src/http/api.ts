/**
 * The agent's HTTP API: a function from request to answer, without a socket.
 *
 *     request ──▶ guard ──▶ router ──▶ route ──▶ answer
 *                   └─────────┴──────────┴─────▶ {"error": {"code", "message"}}
 *
 * `/openapi.json`, which is made from the schemas, and docs/agent-reference.md list the routes.
 * @module
 */
import type { HearsayNode, Logger } from "hearsay";
import * as z from "zod";
import { AgentKeys } from "./routes/agent-keys.ts";
import type { NodeKeyring } from "./routes/agent-keys.ts";
import { aggregateRoutes } from "./routes/aggregate-routes.ts";
import type { AggregateNode } from "./routes/aggregate-routes.ts";
import { agentRoutes } from "./routes/agent-routes.ts";
import { checkConditions } from "./server/conditions.ts";
import { DayHistory } from "./dashboard/day-history.ts";
import { ApiError, errorAnswer } from "./server/errors.ts";
import { EVENT_RING, EventRing } from "./routes/event-ring.ts";
import { examinationRoutes } from "./routes/examination-routes.ts";
import type { ExaminedNode } from "./routes/examination-routes.ts";
import { fromFetch, jsonAnswer, toResponse } from "./server/exchange.ts";
import type { Answer, ApiRequest } from "./server/exchange.ts";
import { Guard } from "./server/guard.ts";
import type { Access } from "./server/guard.ts";
import { heldRoutes } from "./routes/held-routes.ts";
import type { HeldNode } from "./routes/held-routes.ts";
import { historyRoutes } from "./dashboard/history-routes.ts";
import { keyRoutes } from "./routes/key-routes.ts";
import { serfRoutes } from "./routes/serf-routes.ts";
import type { QueryStarter, SerfNode } from "./routes/serf-routes.ts";
import { setRoutes } from "./routes/maps/set-routes.ts";
import type { SetNode } from "./routes/maps/set-routes.ts";
import { stateRoutes } from "./routes/state-routes.ts";
import type { StateNode } from "./routes/state-routes.ts";
import { mapRoutes } from "./routes/maps/map-routes.ts";
import { viewRoutes } from "./routes/member-views.ts";
import type { ViewNode } from "./routes/member-views.ts";
import { memberRoutes } from "./routes/member-routes.ts";
import type { MemberNode } from "./routes/member-routes.ts";
import type { BackupNode } from "./routes/maps/map-backup-routes.ts";
import { hasBody, ignoredInQuery, withIgnoredHeader } from "./server/parameters.ts";
import type { Tagged } from "./routes/tag-changes.ts";
import { readingRoute } from "./server/route.ts";
import type { Route } from "./server/route.ts";
import { pathOf, Router } from "./server/router.ts";
import { StreamSlots } from "./server/stream-slots.ts";
import { topicRoutes } from "./routes/topic-routes.ts";
import type { TopicNode } from "./routes/topic-routes.ts";

/** What the API needs of a node: `HearsayNode` has it all. */
export type ApiNode = MemberNode &
  ViewNode &
  ExaminedNode &
  TopicNode &
  AggregateNode &
  BackupNode &
  SetNode &
  StateNode &
  SerfNode &
  HeldNode &
  Pick<HearsayNode, "events" | "name"> & { readonly keys: NodeKeyring };

export interface ApiOptions {
  /** Called when the node has left because of a request; the answer is sent afterwards. */
  readonly onLeft?: () => void;
  /** Changes the tags, if they are kept in a file. @default the node */
  readonly tagged?: Tagged;
  /**
   * @default the node's own keys, whose texts are unknown, so that none of them can be used or
   * removed
   */
  readonly keys?: AgentKeys;
  readonly logger?: Pick<Logger, "error"> & Partial<Pick<Logger, "info">>;
  /** @default programs of this machine */
  readonly access?: Access;
  /** Members that must have been alive at one time before `/ready` says so. @default 1, the node itself */
  readonly readyMembers?: number;
  /** A further condition of `/ready`. @default none */
  readonly whyNotReady?: (() => string | undefined) | undefined;
  /** While it returns a reason, the routes that write data or send messages fail. @default none */
  readonly whyNoWrites?: () => string | undefined;
  /** Prepares the filters of Serf's queries in steps. @default the node compares all members at once */
  readonly startQuery?: QueryStarter;
  /** Further routes, which are no part of the API and its document: the dashboard's. */
  readonly routes?: readonly Route[];
}

export interface Api {
  readonly routes: readonly Route[];
  /** Never rejects. */
  handle(request: ApiRequest): Promise<Answer> | Answer;
  /** The same for callers with a `Request`. */
  fetch(request: Request): Promise<Response>;
}

/**
 * Open event streams. More are refused with `ERR_TOO_MANY_STREAMS`. Each stream has a buffer, and
 * each event wakes all streams.
 */
export const MAX_EVENT_STREAMS = 64;

export function createApi(node: ApiNode, options: ApiOptions = {}): Api {
  const slots = new StreamSlots(MAX_EVENT_STREAMS);
  const requests = new Map<number, number>();
  const ring = new EventRing();
  void ring.fill(node.events({ maxEvents: EVENT_RING }));
  const history = new DayHistory(node.name, performance.now());
  void history.fill(node.events({ maxEvents: EVENT_RING }));
  const { readyMembers = 1, whyNotReady } = options;
  const routes: Route[] = [
    ...agentRoutes(node, { ring, slots, requests, readyMembers, whyNotReady }),
    ...memberRoutes(node, () => options.onLeft?.(), options.logger, options.tagged),
    ...historyRoutes(history),
    ...viewRoutes(node),
    ...examinationRoutes(node),
    ...topicRoutes(node, slots),
    ...mapRoutes(node, slots),
    ...setRoutes(node),
    ...serfRoutes(node, options.startQuery),
    ...heldRoutes(node, slots),
    ...aggregateRoutes(node, slots),
    ...stateRoutes(node, slots),
    ...keyRoutes(options.keys ?? new AgentKeys(node.keys)),
  ].map((route) => (route.role === "app" ? refusing(route, options) : route));
  routes.push(openApiRoute(routes));
  const served = dispatcherOf([...routes, ...(options.routes ?? [])], options);
  const counted = (answer: Answer): Answer => {
    requests.set(answer.status, (requests.get(answer.status) ?? 0) + 1);
    return answer;
  };
  const handle = (request: ApiRequest): Promise<Answer> | Answer => {
    const answer = served(request);
    return answer instanceof Promise ? answer.then(counted) : counted(answer);
  };
  return {
    routes,
    handle,
    fetch: async (request) => toResponse(await handle(fromFetch(request))),
  };
}

function refusing(route: Route, { whyNoWrites }: ApiOptions): Route {
  return {
    ...route,
    errors: [...(route.errors ?? []), "ERR_NOT_READY"],
    serve: (request, params) => {
      const why = whyNoWrites?.();
      if (why === undefined) return route.serve(request, params);
      throw new ApiError("ERR_NOT_READY", `this agent cannot join its cluster: ${why}`);
    },
  };
}

/** Turns each request into an answer, and never throws. */
export function dispatcherOf(
  routes: readonly Route[],
  { access, logger }: Pick<ApiOptions, "access" | "logger">,
): (request: ApiRequest) => Promise<Answer> | Answer {
  const router = new Router(routes);
  const guard = new Guard(access);
  const refused = (error: unknown): Answer => {
    const { status, body } = errorAnswer(error);
    if (status === 500) logger?.error({ err: error }, "a request failed");
    return { ...jsonAnswer(body, status), headers: headersOf(status) };
  };
  return (request) => {
    let ignored: string[] = [];
    const named = (answer: Answer): Answer => withIgnoredHeader(logged(answer, logger), ignored);
    try {
      const path = pathOf(request.url);
      const match = router.find(request.method, path);
      const role = guard.check(request, match);
      if (match === undefined) {
        throw new ApiError("ERR_NOT_FOUND", `no route ${request.method} ${path}`);
      }
      const { query, body, isConditional = false } = match.route;
      checkConditions(request, isConditional);
      ignored = ignoredInQuery(
        request.url,
        query,
        body && "schema" in body ? body.schema : undefined,
      );
      if (body === undefined && hasBody(request)) ignored.push("body");
      const answer = match.route.serve({ ...request, role }, match.params);
      return answer instanceof Promise ? answer.catch(refused).then(named) : named(answer);
    } catch (error) {
      return named(refused(error));
    }
  };
}

/** An answer that fails after its head is cut off, and only the log can say why. */
function logged(answer: Answer, logger: ApiOptions["logger"]): Answer {
  const { body } = answer;
  if (typeof body === "string") return answer;
  const failed = (error: unknown): never => {
    logger?.error({ err: error }, "a response was aborted");
    throw error;
  };
  const pieces: AsyncIterator<string, void> = {
    next: () => body.next().catch(failed),
    return: async () => (await body.return?.()) ?? { done: true, value: undefined },
  };
  return { ...answer, body: pieces };
}

/** The headers that HTTP requires for some statuses. */
function headersOf(status: number): Answer["headers"] {
  const type = { "content-type": "application/json" };
  if (status === 401) return { ...type, "www-authenticate": "Bearer" };
  return status === 429 ? { ...type, "retry-after": "1" } : type;
}

/** The document and the code that makes it are loaded on the first request. */
function openApiRoute(routes: readonly Route[]): Route {
  let document: Promise<Record<string, unknown>> | undefined;
  return readingRoute({
    method: "GET",
    path: "/openapi.json",
    operation: "getOpenApi",
    role: "read",
    summary: "this API as an OpenAPI 3.1 document",
    answer: z.record(z.string(), z.unknown()),
    handle: () =>
      (document ??= import("./openapi.ts").then((code) => code.openApiDocument(routes))),
  });
}

/**
 * The agent's HTTP API, as a function from request to response that needs no socket.
 *
 *     request ──▶ guard ──▶ router ──▶ route ──▶ response
 *                   └─────────┴──────────┴─────▶ {"error": {"code", "message"}}
 *
 * The routes are listed in docs/agent-reference.md and in `/openapi.json`, which is generated from
 * the schemas.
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
import { doctorRoutes } from "./dashboard/dashboard-doctor.ts";
import { SharedDoctor } from "./dashboard/shared-doctor.ts";
import type { DoctorNode } from "./dashboard/shared-doctor.ts";
import { examinationRoutes } from "./routes/examination-routes.ts";
import type { ReadinessCheck } from "./routes/node-readiness.ts";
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

/** The part of a node that the API uses. `HearsayNode` satisfies this type. */
export type ApiNode = MemberNode &
  ViewNode &
  DoctorNode &
  TopicNode &
  AggregateNode &
  BackupNode &
  SetNode &
  StateNode &
  SerfNode &
  HeldNode &
  Pick<HearsayNode, "events" | "name" | "heldMaps"> & { readonly keys: NodeKeyring };

export interface ApiOptions {
  /** Called when a request has made the node leave, before the response is sent. */
  readonly onLeft?: () => void;
  /**
   * The object that changes the tags, for an agent that keeps its tags in a file.
   * @default the node
   */
  readonly tagged?: Tagged;
  /**
   * The keys that the API manages.
   * @default the node's own keys; the API then knows only their fingerprints, so it can neither
   * make them primary nor remove them
   */
  readonly keys?: AgentKeys;
  readonly logger?: Pick<Logger, "error"> & Partial<Pick<Logger, "info">>;
  /**
   * Who may use the API.
   * @default programs on this machine
   */
  readonly access?: Access;
  /**
   * The number of members that must have been alive at the same time before `/ready` succeeds.
   * @default 1, the node itself
   */
  readonly readyMembers?: number;
  /**
   * An additional readiness check. While it returns a reason, `/ready` fails.
   * @default none
   */
  readonly whyNotReady?: ReadinessCheck | undefined;
  /**
   * While this function returns a reason, the routes that write data or send messages fail.
   * @default none
   */
  readonly whyNoWrites?: () => string | undefined;
  /**
   * Starts a Serf query, evaluating its filters incrementally.
   * @default the node matches all members at once
   */
  readonly startQuery?: QueryStarter;
  /**
   * Additional routes, such as the dashboard's, that are not part of the API or its OpenAPI
   * document.
   */
  readonly routes?: readonly Route[];
}

export interface Api {
  readonly routes: readonly Route[];
  /** Handles a request. The returned promise never rejects. */
  handle(request: ApiRequest): Promise<Answer> | Answer;
  /** Handles a request in the style of the Fetch API. */
  fetch(request: Request): Promise<Response>;
}

/**
 * The maximum number of open event streams. Further streams are refused with
 * `ERR_TOO_MANY_STREAMS`. Each stream has a buffer, and each event wakes all streams.
 */
export const MAX_EVENT_STREAMS = 64;

export function createApi(node: ApiNode, options: ApiOptions = {}): Api {
  const slots = new StreamSlots(MAX_EVENT_STREAMS);
  const requests = new Map<number, number>();
  const ring = new EventRing();
  void ring.fill(node.events({ maxEvents: EVENT_RING }));
  const history = new DayHistory(node.name, performance.now());
  void history.fill(node.events({ maxEvents: EVENT_RING }));
  const doctor = new SharedDoctor(node, ring.counts.byType);
  const { readyMembers = 1, whyNotReady } = options;
  const routes: Route[] = [
    ...agentRoutes(node, { ring, slots, requests, readyMembers, whyNotReady }),
    ...memberRoutes(node, () => options.onLeft?.(), options.logger, options.tagged),
    ...historyRoutes(history),
    ...viewRoutes(node),
    ...examinationRoutes(doctor),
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
  const served = dispatcherOf(
    [...routes, ...doctorRoutes(doctor), ...(options.routes ?? [])],
    options,
  );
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

/** Returns a function that turns each request into a response and never throws. */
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

/**
 * Logs errors of a streamed body. Once the headers are sent, a failure can only abort the response,
 * so only the log can give the cause.
 */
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

/** The OpenAPI generator is loaded, and the document is built, on the first request. */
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

/**
 * The agent's health, metrics and events over HTTP.
 *
 *     GET /health       liveness check
 *     GET /ready        readiness check
 *     GET /metrics      counters, for Prometheus
 *     GET /v1/events    the node's events, as server-sent events
 *
 * @module
 */
import { HearsayError } from "hearsay";
import type { HearsayNode } from "hearsay";
import * as z from "zod";
import { eventSchema } from "../../answers/events.ts";
import { ApiError } from "../server/errors.ts";
import type { EventRing } from "./event-ring.ts";
import { EventStream } from "../server/event-stream.ts";
import type { ReadinessCheck } from "./node-readiness.ts";
import { latestHalts } from "./coordination/latest-halts.ts";
import { membersJson } from "./member-routes.ts";
import { METRICS_TYPE, metricsText } from "./metrics.ts";
import { eventsRoute, readingRoute, textRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";
import type { StreamSlots } from "../server/stream-slots.ts";

/** The part of a node that these routes use. */
export type AgentNode = Pick<HearsayNode, "explain" | "local" | "members" | "name" | "stats"> &
  Partial<Pick<HearsayNode, "addressError" | "halts">>;

export interface AgentRouteOptions {
  readonly ring: EventRing;
  readonly slots: StreamSlots;
  /** The number of requests so far, by response status. */
  readonly requests: ReadonlyMap<number, number>;
  /**
   * The number of members, including this agent, that must have been alive at the same time before
   * the agent is ready.
   */
  readonly readyMembers: number;
  readonly whyNotReady?: ReadinessCheck | undefined;
}

export const healthSchema = z.object({
  status: z.literal("ok"),
  name: z.string(),
  state: z.string(),
});

export const readySchema = z.object({
  ready: z.literal(true),
  name: z.string(),
  /** The number of alive members, including this agent. */
  members: z.number(),
});

export function agentRoutes(node: AgentNode, options: AgentRouteOptions): readonly Route[] {
  const { ring, slots, requests } = options;
  const halts = latestHalts(node);
  return [
    ...healthRoutes(node, options),
    textRoute({
      method: "GET",
      path: "/metrics",
      operation: "getMetrics",
      role: "read",
      summary: "metrics in the Prometheus text format",
      type: METRICS_TYPE,
      errors: ["ERR_STATE"],
      handle: () => {
        const { name } = node;
        return metricsText({
          stats: node.stats(),
          localHealth: node.explain(name)?.localHealth ?? 0,
          name,
          events: ring.counts,
          requests,
          eventStreams: slots.taken,
          halts: halts(),
        });
      },
    }),
    eventsRoute({
      method: "GET",
      path: "/v1/events",
      operation: "followEvents",
      role: "read",
      summary:
        "stream membership events with their reasons, starting with the current members, or with the events after Last-Event-ID",
      events: eventSchema,
      errors: ["ERR_TOO_MANY_STREAMS"],
      handle: ({ request }) => {
        const release = slots.take();
        const members = () => {
          const at = new Date().toISOString();
          return { type: "members" as const, at, members: membersJson(node) };
        };
        return new EventStream(ring.read(request.header("last-event-id"), members), release);
      },
    }),
  ];
}

function healthRoutes(
  node: AgentNode,
  { readyMembers, whyNotReady }: AgentRouteOptions,
): readonly Route[] {
  // Once enough members have been seen, this check keeps passing, so that a partition does not take
  // the agent out of service.
  let wasReady = false;
  return [
    readingRoute({
      method: "GET",
      path: "/health",
      operation: "getHealth",
      role: "anyone",
      summary: "liveness check: whether the node is running",
      answer: healthSchema,
      errors: ["ERR_STATE"],
      handle: () => {
        const { name, state } = node.local;
        if (node.addressError) throw new HearsayError("ERR_STATE", node.addressError.message);
        return { status: "ok" as const, name, state };
      },
    }),
    readingRoute({
      method: "GET",
      path: "/ready",
      operation: "getReady",
      role: "anyone",
      summary:
        "readiness check: whether the node has joined, has loaded its maps, has seen --ready-members members, and is not leaving",
      answer: readySchema,
      errors: ["ERR_STATE", "ERR_NOT_READY"],
      handle: async () => {
        const why = await whyNotReady?.();
        if (why !== undefined) throw new ApiError("ERR_NOT_READY", `${node.name} ${why}`);
        const { name, state } = node.local;
        if (node.addressError) throw new ApiError("ERR_NOT_READY", node.addressError.message);
        if (state !== "alive") throw new ApiError("ERR_NOT_READY", `${name} is ${state}`);
        const members = node.members().filter((member) => member.state === "alive").length;
        wasReady ||= members >= readyMembers;
        if (wasReady) return { ready: true as const, name, members };
        const message = `${members} members are alive, including this agent; expected ${readyMembers}`;
        throw new ApiError("ERR_NOT_READY", message);
      },
    }),
  ];
}

/**
 * Serf's events, queries and round-trip times over HTTP.
 *
 *     POST /v1/serf/events/:name     sends the body unchanged to all members
 *     POST /v1/serf/queries/:name    responds when all members have answered, or at the timeout
 *     GET  /v1/serf/rtt              the nearest members, or the round-trip time between two
 *
 * @see docs/serf.md
 * @module
 */
import type { HearsayNode, SerfQuery } from "hearsay";
import * as z from "zod";
import { distancesSchema, serfAnswersSchema, serfEventSchema } from "../../answers/serf.ts";
import { ApiError } from "../server/errors.ts";
import { bytesRoute, readingRoute, writingRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";

/** The part of a node that the Serf routes use. */
export type SerfNode = Pick<HearsayNode, "serf" | "name">;

/**
 * The maximum size of the HTTP body of an event, in bytes: the next power of two above Serf's limit
 * of 9,216. The node itself refuses events beyond `maxEventBytes`.
 */
const MAX_EVENT_BODY_BYTES = 16 * 1024;

/**
 * The maximum timeout of a query, in ms. Proxies and the command line do not wait longer: nginx's
 * `proxy_read_timeout` is 60 s.
 */
export const MAX_QUERY_MS = 60_000;

const queryBody = z.strictObject({
  payload: z.base64().optional().describe("base64 (default: empty)"),
  nodes: z.array(z.string()).optional().describe("names of the members to ask (default: all)"),
  tags: z
    .record(z.string(), z.string())
    .optional()
    .describe("regular expressions (RE2) by tag; a member must match all"),
  timeoutMs: z.int().min(1).max(MAX_QUERY_MS).optional(),
});

export type SerfQueryBody = z.input<typeof queryBody>;

const memberName = z.string().min(1, "the name of a member").optional();

/**
 * Calls `ask` once the members' tags can be matched against these regular expressions without
 * blocking the event loop.
 */
export type QueryStarter = (
  tags: Readonly<Record<string, string>>,
  ask: () => SerfQuery,
) => Promise<SerfQuery>;

export function serfRoutes(
  node: SerfNode,
  start: QueryStarter = async (_, ask) => ask(),
): readonly Route[] {
  return [
    bytesRoute({
      method: "POST",
      path: "/v1/serf/events/{name}",
      operation: "sendSerfEvent",
      role: "admin",
      summary: "send a Serf event to all members, with the body as its payload",
      bytes: "payload of the event",
      maxBytes: MAX_EVENT_BODY_BYTES,
      query: {
        coalesce: z.enum(["true", "false"], "true or false").optional(),
      },
      answer: serfEventSchema,
      errors: ["ERR_MESSAGE_TOO_LARGE", "ERR_OPTION", "ERR_QUERY", "ERR_STATE"],
      handle: async ({ params: { name }, query: { coalesce }, body }) => {
        await node.serf.event(name, body, { coalesce: coalesce === "true" });
        return { name, bytes: body.length };
      },
    }),
    writingRoute({
      method: "POST",
      path: "/v1/serf/queries/{name}",
      operation: "askSerfQuery",
      role: "admin",
      summary: "send a Serf query, and wait for the responses",
      body: queryBody,
      answer: serfAnswersSchema,
      errors: ["ERR_MESSAGE_TOO_LARGE", "ERR_OPTION", "ERR_QUEUE_FULL", "ERR_STATE"],
      handle: async ({ params: { name }, body: { payload = "", nodes, tags, timeoutMs } }) => {
        const query = await start(tags ?? {}, () =>
          node.serf.query(name, Buffer.from(payload, "base64"), {
            filter: { ...(nodes && { nodes }), ...(tags && { tags }) },
            ...(timeoutMs !== undefined && { timeoutMs }),
          }),
        );
        const answers = (await query.all()).map((answer) => ({
          from: answer.from,
          payload: Buffer.from(answer.payload).toString("base64"),
        }));
        return { answers, unanswered: [...query.unanswered] };
      },
    }),
    readingRoute({
      method: "GET",
      path: "/v1/serf/rtt",
      operation: "getRoundTripTimes",
      role: "read",
      summary: "estimated round-trip times from a member (default: this agent) to other members",
      query: { from: memberName, to: memberName },
      answer: distancesSchema,
      errors: ["ERR_QUERY", "ERR_STATE", "ERR_UNKNOWN_MEMBER"],
      handle: ({ query: { from = node.name, to } }) => {
        if (to !== undefined) {
          return { from, members: [{ name: to, rttMs: node.serf.rtt(from, to) }] };
        }
        if (from !== node.name)
          throw new ApiError("ERR_QUERY", "to: expected the name of a member");
        return { from, members: node.serf.nearest(Number.MAX_SAFE_INTEGER) };
      },
    }),
  ];
}

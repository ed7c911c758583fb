/**
 * The routes by which API clients receive Serf's events and queries, and answer the queries.
 *
 *     GET  /v1/serf/events         events and queries, as server-sent events
 *     POST /v1/serf/answers/:id    sends the body unchanged to the member that sent the query
 *
 * @see docs/http-api.md
 * @module
 */
import { randomUUID } from "node:crypto";
import type { SerfNotice, SerfQuestion } from "hearsay";
import * as z from "zod";
import { serfNoticeSchema } from "../../answers/serf.ts";
import type { SerfNoticeJson } from "../../answers/serf.ts";
import { ApiError } from "../server/errors.ts";
import { openFeed } from "../server/feed.ts";
import { bytesRoute, eventsRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";
import type { SerfNode } from "./serf-routes.ts";
import type { StreamSlots } from "../server/stream-slots.ts";

/**
 * The maximum number of pending Serf queries that API clients can answer. Beyond the limit, the
 * oldest queries are dropped. A client of the RPC port has the same limit.
 */
const MAX_OPEN_QUERIES = 1024;

export function serfNoticeRoutes(node: SerfNode, slots: StreamSlots): readonly Route[] {
  const queries = new OpenQueries();
  return [
    eventsRoute({
      method: "GET",
      path: "/v1/serf/events",
      operation: "followSerfEvents",
      role: "read",
      summary: "stream new Serf events and queries",
      query: {
        type: z.enum(["event", "query"], "event or query").optional(),
        name: z.string().optional().describe("only events and queries with this name"),
      },
      events: serfNoticeSchema,
      errors: ["ERR_QUERY", "ERR_STATE", "ERR_TOO_MANY_STREAMS"],
      handle: ({ query: { type, name } }) =>
        openFeed<SerfNoticeJson>(slots, (feed) => {
          let missed = 0;
          const pass = (notice: SerfNotice): void => {
            if (name !== undefined && notice.name !== name) return;
            if (!feed.isFull) return feed.push(noticeJson(notice, queries));
            if (missed++ > 0) return;
            feed.onCapacity(() => {
              feed.push({ type: "missed", count: missed });
              missed = 0;
            });
          };
          feed.push({ type: "open" });
          if (type !== "query") feed.onEnd(node.serf.on("event", pass));
          if (type !== "event") feed.onEnd(node.serf.on("query", pass));
        }),
    }),
    bytesRoute({
      method: "POST",
      path: "/v1/serf/answers/{id}",
      operation: "answerSerfQuery",
      role: "app",
      summary: "answer a Serf query; an agent answers each query only once",
      bytes: "payload of the answer",
      maxBytes: 16 * 1024,
      answer: z.object({ name: z.string(), bytes: z.number() }),
      errors: ["ERR_MESSAGE_TOO_LARGE", "ERR_NOT_FOUND", "ERR_STATE", "ERR_TIMEOUT"],
      handle: async ({ params: { id }, body }) => {
        const question = queries.get(id);
        await question.respond(body);
        return { name: question.name, bytes: body.length };
      },
    }),
  ];
}

/** Assigns ids to queries, so that a query has the same id on all streams. */
class OpenQueries {
  readonly #ids = new WeakMap<SerfQuestion, string>();
  readonly #byId = new Map<string, SerfQuestion>();

  idOf(question: SerfQuestion): string {
    const id = this.#ids.get(question) ?? randomUUID();
    this.#ids.set(question, id);
    this.#byId.set(id, question);
    const [oldest = ""] = this.#byId.keys();
    if (this.#byId.size > MAX_OPEN_QUERIES) this.#byId.delete(oldest);
    return id;
  }

  /** @throws ApiError `ERR_NOT_FOUND` */
  get(id: string): SerfQuestion {
    const question = this.#byId.get(id);
    if (question !== undefined) return question;
    const message = "this agent knows no query with this id; take the id from /v1/serf/events";
    throw new ApiError("ERR_NOT_FOUND", message);
  }
}

function noticeJson(notice: SerfNotice, queries: OpenQueries): SerfNoticeJson {
  const { name, ltime } = notice;
  const payload = Buffer.from(notice.payload).toString("base64");
  const common = { at: new Date().toISOString(), name, payload, ltime };
  if (notice.type === "event") return { type: "event", ...common, coalesce: notice.coalesce };
  const timeoutMs = Math.round(notice.deadline - notice.at);
  return { type: "query", ...common, id: queries.idOf(notice), from: notice.from, timeoutMs };
}

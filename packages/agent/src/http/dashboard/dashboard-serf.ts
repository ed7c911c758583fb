/**
 * The dashboard's route for Serf's latest events and the results of event handlers. This route is
 * not part of the API.
 *
 *     GET /v1/dashboard/serf
 *
 * It returns a list, because a stream would not show what happened before the page was opened.
 * @module
 */
import { isUtf8 } from "node:buffer";
import type { HearsayNode, SerfQuestion, SerfUserEvent } from "hearsay";
import * as z from "zod";
import { readingRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";

/**
 * The maximum number of recent Serf events and queries that the dashboard shows. With payloads
 * limited by `MAX_SHOWN_PAYLOAD`, they take about 30 kB.
 */
const MAX_SHOWN_EVENTS = 100;
/** The maximum number of characters of a payload that the dashboard shows. */
const MAX_SHOWN_PAYLOAD = 200;

/** The command line of a handler is configuration, and may contain a token or a password. */
const HIDDEN_SCRIPT = "(needs the admin token)";

/** Both lists are sorted with the newest entry first. */
const activitySchema = z.object({
  events: z.array(
    z.object({
      at: z.iso.datetime(),
      kind: z.enum(["event", "query"]),
      name: z.string(),
      /** The sender of a query. It is `null` for an event, whose sender is unknown. */
      from: z.string().nullable(),
      bytes: z.number(),
      /** The beginning of the payload, or `null` if the payload is not UTF-8 text. */
      text: z.string().nullable(),
    }),
  ),
  handlers: z.array(
    z.object({
      at: z.iso.datetime(),
      script: z.string(),
      event: z.string(),
      failure: z.string().nullable(),
      ms: z.number(),
    }),
  ),
});

export type SerfActivityJson = z.output<typeof activitySchema>;

export interface RecentHandlers {
  /**
   * Returns the recent executions of handlers, oldest first. `time` is in ms since the Unix epoch.
   */
  recent(): readonly {
    readonly script: string;
    readonly event: string;
    readonly failure?: string;
    readonly ms: number;
    readonly time: number;
  }[];
}

/** @param serf `undefined` if the cluster does not use Serf's application protocol */
export function serfActivityRoute(
  serf: Pick<HearsayNode["serf"], "on"> | undefined,
  handlers: RecentHandlers,
): Route {
  const events: SerfActivityJson["events"] = [];
  const note = (notice: SerfUserEvent | SerfQuestion): void => {
    const { type: kind, name, payload } = notice;
    const from = notice.type === "query" ? notice.from : null;
    const at = new Date().toISOString();
    events.push({ at, kind, name, from, bytes: payload.length, text: beginningOf(payload) });
    if (events.length > MAX_SHOWN_EVENTS) events.shift();
  };
  serf?.on("event", note);
  serf?.on("query", note);
  return readingRoute({
    method: "GET",
    path: "/v1/dashboard/serf",
    operation: "getSerfActivity",
    role: "read",
    summary: "the latest events, queries and runs of event handlers",
    answer: activitySchema,
    handle: ({ request: { role } }) => ({
      events: events.toReversed(),
      handlers: handlers
        .recent()
        .map(({ script, event, failure = null, ms, time }) => {
          const shown = role === "admin" ? script : HIDDEN_SCRIPT;
          return { at: new Date(time).toISOString(), script: shown, event, failure, ms };
        })
        .reverse(),
    }),
  });
}

function beginningOf(payload: Uint8Array): string | null {
  if (!isUtf8(payload)) return null;
  const text = Buffer.from(payload).toString();
  return text.length > MAX_SHOWN_PAYLOAD ? `${text.slice(0, MAX_SHOWN_PAYLOAD)} …` : text;
}

/**
 * What has happened to the cluster in the last 24 hours.
 *
 *     GET /v1/history
 *
 * @module
 */
import * as z from "zod";
import { eventSchema } from "../../answers/events.ts";
import type { DayHistory } from "./day-history.ts";
import { eventJson } from "../routes/event-json.ts";
import { wallClock } from "../routes/member-json.ts";
import { readingRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";

export const historySchema = z.object({
  /** The start of the history: 24 hours ago, or the start of the agent. */
  since: z.iso.datetime(),
  /**
   * The times at which members joined, died or left, oldest first. The first entry may be older
   * than `since`.
   */
  changes: z.array(
    z.object({
      at: z.iso.datetime(),
      /** The number of alive or suspect members after the change. */
      members: z.number(),
      joined: z.number(),
      died: z.number(),
      left: z.number(),
    }),
  ),
  /** The latest events about members, at most 50, oldest first. */
  events: z.array(eventSchema),
});

export type HistoryJson = z.output<typeof historySchema>;

export function historyRoutes(history: DayHistory): readonly Route[] {
  return [
    readingRoute({
      method: "GET",
      path: "/v1/history",
      operation: "getHistory",
      role: "read",
      summary: "the number of members over the last 24 hours, and the latest events",
      answer: historySchema,
      handle: () => {
        const now = performance.now();
        return {
          since: wallClock(history.since(now)),
          changes: history.changes(now).map(({ at, members, joined, died, left }) => {
            return { at: wallClock(at), members, joined, died, left };
          }),
          events: history.latest.map(({ event, seenAt }) => eventJson(event, wallClock(seenAt))),
        };
      },
    }),
  ];
}

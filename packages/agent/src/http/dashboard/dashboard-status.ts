/**
 * The small response that the dashboard polls, for changes of members that no event reports. This
 * route is not part of the API.
 *
 *     GET /v1/dashboard/status    the number of members in each state
 *
 * @module
 */
import type { HearsayNode } from "hearsay";
import * as z from "zod";
import { memberSchema } from "../../answers/members.ts";
import { readingRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";

const statusSchema = z.object({
  name: z.string(),
  /** The counts of the members that `/v1/members` lists. */
  counts: z.record(memberSchema.shape.state, z.number()),
});

export type StatusJson = z.output<typeof statusSchema>;

export function statusRoutes(node: Pick<HearsayNode, "local" | "members">): readonly Route[] {
  return [
    readingRoute({
      method: "GET",
      path: "/v1/dashboard/status",
      operation: "getStatus",
      role: "read",
      summary: "the number of members in each state",
      answer: statusSchema,
      errors: ["ERR_STATE"],
      handle: () => {
        const counts = { alive: 0, suspect: 0, dead: 0, left: 0 };
        for (const { state } of node.members({ gone: true })) counts[state]++;
        return { name: node.local.name, counts };
      },
    }),
  ];
}

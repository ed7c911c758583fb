/**
 * The small responses that the dashboard polls, for changes that no event reports. These routes are
 * not part of the API.
 *
 *     GET /v1/dashboard/status    the number of members in each state
 *     GET /v1/dashboard/halts     the halted rings and jobs; asks a few members
 *
 * @module
 */
import type { HearsayNode } from "hearsay";
import * as z from "zod";
import { memberSchema } from "../../answers/members.ts";
import { reportSchema } from "../../answers/report.ts";
import { readingRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";

const statusSchema = z.object({
  name: z.string(),
  /** The counts of the members that `/v1/members` lists. */
  counts: z.record(memberSchema.shape.state, z.number()),
});

export type StatusJson = z.output<typeof statusSchema>;

export function statusRoutes(
  node: Pick<HearsayNode, "halts" | "local" | "members">,
): readonly Route[] {
  let asking: ReturnType<HearsayNode["halts"]> | undefined;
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
    readingRoute({
      method: "GET",
      path: "/v1/dashboard/halts",
      operation: "listHalts",
      role: "read",
      summary: "the halted rings, and the jobs without a runner",
      answer: z.object({ halts: reportSchema.shape.halts }),
      errors: ["ERR_STATE"],
      handle: async () => {
        // Concurrent requests share one survey, so that many dashboards cannot flood the cluster.
        const halts = await (asking ??= node.halts().finally(() => (asking = undefined)));
        return { halts: Array.from(halts, (halt) => ({ ...halt, missing: [...halt.missing] })) };
      },
    }),
  ];
}

/**
 * The jobs, locks and rings of the whole cluster, for the commands and the dashboard.
 *
 *     GET /v1/work     asks every member
 *
 * @module
 */
import type { HearsayNode } from "hearsay";
import { workSchema } from "../../../answers/rings.ts";
import { listing } from "../../server/json-pieces.ts";
import { haltJson, ringJson } from "./ring-routes.ts";
import { isReservedName } from "../../server/roles.ts";
import { readingRoute } from "../../server/route.ts";
import type { Route } from "../../server/route.ts";

export type WorkNode = Pick<HearsayNode, "work">;

export function workRoute(node: WorkNode): Route {
  return readingRoute({
    method: "GET",
    path: "/v1/work",
    operation: "listWork",
    role: "read",
    summary: "ask all members for their jobs, locks and rings",
    answer: workSchema,
    errors: ["ERR_STATE"],
    handle: async ({ request: { role } }) => {
      const { jobs, locks, rings, unanswered, truncated } = await node.work();
      // The contents of reserved rings need the admin token, as on every other route.
      const isLimited = role === "read" || role === "app";
      const isShown = ({ ring }: { ring: string }): boolean => !isLimited || !isReservedName(ring);
      return {
        jobs: listing(jobs.filter(isShown), (job) => ({
          ...job,
          runner: job.runner ?? null,
          halt: haltJson(job.halt),
          waiting: [...job.waiting],
        })),
        locks: listing(locks.filter(isShown), (lock) => ({
          ...lock,
          holder: lock.holder ?? null,
          waiting: [...lock.waiting],
        })),
        rings: listing(rings, (ring) => ({
          ...ringJson(ring),
          seenBy: ring.seenBy,
          haltedAt: [...ring.haltedAt],
        })),
        unanswered: [...unanswered],
        truncated: [...truncated],
      };
    },
  });
}

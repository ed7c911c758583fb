/**
 * The members that another member reports as alive.
 *
 *     POST /v1/members/{name}/view     reads that member's list, without changing either node
 *
 * This also works with members that run memberlist or Serf.
 * @module
 */
import type { HearsayNode } from "hearsay";
import * as z from "zod";
import { ApiError } from "../server/errors.ts";
import { actionRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";

export const viewSchema = z.object({
  name: z.string(),
  /** The sorted names of the alive members. */
  alive: z.array(z.string()),
});

export type ViewJson = z.output<typeof viewSchema>;

/** The part of a node that the view route uses. */
export type ViewNode = Pick<HearsayNode, "member" | "seenBy">;

export function viewRoutes(node: ViewNode): readonly Route[] {
  return [
    actionRoute({
      method: "POST",
      path: "/v1/members/{name}/view",
      operation: "askView",
      role: "read",
      summary: "ask another member for its list of members",
      answer: viewSchema,
      errors: ["ERR_NOT_FOUND", "ERR_JOIN", "ERR_QUEUE_FULL"],
      handle: async ({ params: { name } }) => {
        if (node.member(name) !== undefined) return { name, alive: await node.seenBy(name) };
        throw new ApiError(
          "ERR_NOT_FOUND",
          `no member ${JSON.stringify(name)} is available to ask`,
        );
      },
    }),
  ];
}

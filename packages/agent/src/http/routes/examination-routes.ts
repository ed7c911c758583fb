/**
 * A node's report on itself and on its connectivity to other members, which `hearsay doctor`
 * requests.
 *
 *     POST /v1/examination     probes each member, which takes a few seconds
 *
 * @module
 */
import type { HearsayNode, NodeReport } from "hearsay";
import type * as z from "zod";
import { reportSchema } from "../../answers/report.ts";
import { actionRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";

type ExaminedNode = Pick<HearsayNode, "examine">;

export function examinationRoutes(node: ExaminedNode): readonly Route[] {
  return [
    actionRoute({
      method: "POST",
      path: "/v1/examination",
      operation: "examine",
      role: "read",
      summary: "test the connections to all other members, and report problems",
      answer: reportSchema,
      errors: ["ERR_QUEUE_FULL", "ERR_STATE"],
      handle: async () => reportJson(await node.examine()),
    }),
  ];
}

export function reportJson(report: NodeReport): z.input<typeof reportSchema> {
  return {
    ...report,
    failingJobs: report.failingJobs && [...report.failingJobs],
    nearlyFull: report.nearlyFull && [...report.nearlyFull],
    conditions: report.conditions && [...report.conditions],
    members: [...report.members],
    paths: [...report.paths],
    seeds: [...report.seeds],
    conflicts: [...report.conflicts],
    refusals: Array.from(report.refusals, ({ ports = [], ...others }) => ({
      ...others,
      ports: [...ports],
    })),
    pauses: [...report.pauses],
    degraded: report.degraded && [...report.degraded],
    brokenLinks: [...report.brokenLinks],
    snapshots: [...report.snapshots],
    halts: Array.from(report.halts, (halt) => ({ ...halt, missing: [...halt.missing] })),
  };
}

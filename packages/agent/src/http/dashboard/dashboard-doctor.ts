/**
 * The doctor's routes for the dashboard. These routes are not part of the API.
 *
 *     GET /v1/dashboard/doctor    whether the report is current; starts an examination if one is due
 *     GET /v1/dashboard/report    the latest report, which is too large to poll
 *     GET /v1/dashboard/halts     the halted rings and jobs; asks a few members
 *
 * @module
 */
import * as z from "zod";
import { reportSchema } from "../../answers/report.ts";
import { reportJson } from "../routes/examination-routes.ts";
import { wallClock } from "../routes/member-json.ts";
import { ApiError } from "../server/errors.ts";
import { readingRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";
import type { SharedDoctor } from "./shared-doctor.ts";

const doctorSchema = z.object({
  /** The end of the latest examination. Absent if there is no report. */
  endedAt: z.iso.datetime().optional(),
  isOutdated: z.boolean(),
  isRunning: z.boolean(),
  failure: z.string().optional(),
});

export type DoctorJson = z.output<typeof doctorSchema>;

const examinedSchema = z.object({
  beganAt: z.iso.datetime(),
  endedAt: z.iso.datetime(),
  report: reportSchema,
});

export type ExaminedJson = z.output<typeof examinedSchema>;

export function doctorRoutes(doctor: SharedDoctor): readonly Route[] {
  return [
    readingRoute({
      method: "GET",
      path: "/v1/dashboard/doctor",
      operation: "pollDoctor",
      role: "read",
      summary: "the state of the examinations",
      answer: doctorSchema,
      query: { quiet: z.literal("true").optional() },
      errors: ["ERR_STATE"],
      handle: ({ query }) => {
        const { latest, ...state } = doctor.poll(query.quiet !== undefined);
        return { ...state, endedAt: latest && wallClock(latest.endedAt) };
      },
    }),
    readingRoute({
      method: "GET",
      path: "/v1/dashboard/report",
      operation: "getReport",
      role: "read",
      summary: "the report of the latest examination",
      answer: examinedSchema,
      errors: ["ERR_NOT_FOUND"],
      handle: () => {
        const { latest } = doctor;
        if (latest === undefined) throw new ApiError("ERR_NOT_FOUND", "no examination has ended");
        const [beganAt, endedAt] = [wallClock(latest.beganAt), wallClock(latest.endedAt)];
        return { beganAt, endedAt, report: reportJson(latest.report) };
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
        const halts = await doctor.halts();
        return { halts: Array.from(halts, (halt) => ({ ...halt, missing: [...halt.missing] })) };
      },
    }),
  ];
}

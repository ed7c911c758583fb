/**
 * Type guards for answers about Serf's events, queries and round-trip times.
 * @module
 */
import type * as z from "zod";
import type { DistancesJson, SerfAnswersJson, serfEventSchema } from "../http/serf-routes.ts";
import { list, number, object, text } from "./type-guards.ts";

export const isSerfEvent = object<z.output<typeof serfEventSchema>>({ name: text, bytes: number });

export const isSerfAnswers = object<SerfAnswersJson>({
  answers: list(object({ from: text, payload: text })),
  unanswered: list(text),
});

export const isDistances = object<DistancesJson>({
  from: text,
  members: list(object({ name: text, rttMs: number })),
});

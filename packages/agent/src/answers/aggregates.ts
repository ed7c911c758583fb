/**
 * Type guards for answers about aggregates.
 * @module
 */
import type * as z from "zod";
import type {
  aggregateEventSchema,
  AggregateJson,
  aggregatesSchema,
} from "../http/aggregate-routes.ts";
import { instant, list, number, object, optional, tagged, text } from "./type-guards.ts";

const estimate = optional(number);

const result = {
  aggregate: text,
  epoch: number,
  ageMs: number,
  exchanges: number,
  mean: number,
  meanError: estimate,
  variance: number,
  min: number,
  max: number,
  count: estimate,
  countError: estimate,
  sum: estimate,
  p50: estimate,
  p90: estimate,
  p99: estimate,
  quantileError: estimate,
};

export const isAggregate = object<AggregateJson>(result);

export const isAggregates = object<z.output<typeof aggregatesSchema>>({
  aggregates: list(object({ name: text, result: optional(isAggregate) })),
});

export const isAggregateEvent = tagged<z.output<typeof aggregateEventSchema>>({
  open: object({ aggregate: text }),
  result: object({ at: instant, ...result }),
  missed: object({ count: number }),
});

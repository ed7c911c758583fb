/**
 * Schemas of the HTTP API's responses about aggregates.
 * @module
 */
import * as z from "zod";

/** The result of an aggregate. Numbers that are not known yet are omitted. */
export const aggregateSchema = z.object({
  aggregate: z.string(),
  epoch: z.number(),
  ageMs: z.number(),
  exchanges: z.number(),
  mean: z.number(),
  meanError: z.number().optional(),
  variance: z.number(),
  min: z.number(),
  max: z.number(),
  count: z.number().optional(),
  countError: z.number().optional(),
  sum: z.number().optional(),
  p50: z.number().optional(),
  p90: z.number().optional(),
  p99: z.number().optional(),
  quantileError: z.number().optional(),
});

export type AggregateJson = z.output<typeof aggregateSchema>;

export const aggregatesSchema = z.object({
  aggregates: z.array(z.object({ name: z.string(), result: aggregateSchema.optional() })),
});

export const aggregateEventSchema = z.discriminatedUnion("type", [
  /** The first event of every stream. */
  z.object({ type: z.literal("open"), aggregate: z.string() }),
  z.object({ type: z.literal("result"), at: z.iso.datetime(), ...aggregateSchema.shape }),
  /** The client read too slowly, and missed `count` results. */
  z.object({ type: z.literal("missed"), count: z.number() }),
]);

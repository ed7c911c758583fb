/**
 * Schemas of the HTTP API's responses about presence.
 * @module
 */
import * as z from "zod";
import { failureSchema } from "./errors.ts";

const presentList = z.array(z.object({ key: z.string(), metas: z.array(z.unknown()) }));

export const roomSchema = z.object({
  present: presentList,
  next: z
    .string()
    .optional()
    .describe("the value of `after` for the next page; absent on the last page"),
});

export type RoomJson = z.output<typeof roomSchema>;

export const roomChangeSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("present"), present: presentList, isLast: z.boolean() }),
  z.object({
    type: z.literal("diff"),
    joins: presentList,
    leaves: presentList,
    updates: presentList,
  }),
  failureSchema,
]);

export type RoomChangeJson = z.output<typeof roomChangeSchema>;

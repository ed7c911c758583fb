/**
 * Schemas of the HTTP API's responses about the state of members.
 * @module
 */
import * as z from "zod";

export const stateSchema = z.object({
  members: z.array(
    z.object({
      member: z.string(),
      keys: z.number(),
      bytes: z.number(),
      generation: z.number(),
      version: z.number(),
    }),
  ),
});

const keySchema = z.object({ key: z.string(), value: z.unknown() });

export const memberStateSchema = z.object({ member: z.string(), keys: z.array(keySchema) });

export const stateKeySchema = z.object({
  member: z.string(),
  key: z.string(),
  value: z.unknown(),
});

export const stateWrittenSchema = z.object({ member: z.string(), key: z.string() });

const change = { at: z.iso.datetime(), member: z.string(), key: z.string() };

export const stateChangeSchema = z.discriminatedUnion("type", [
  /** The first event of every stream, with the current entries that match the filter. */
  z.object({ type: z.literal("open"), members: z.array(memberStateSchema) }),
  z.object({ type: z.literal("set"), ...change, value: z.unknown() }),
  z.object({
    type: z.literal("delete"),
    ...change,
    reason: z.enum(["deleted", "expired", "restarted", "memberGone"]),
  }),
  /** The client read too slowly, and missed `count` changes. */
  z.object({ type: z.literal("missed"), count: z.number() }),
]);

export type StateChangeJson = z.output<typeof stateChangeSchema>;

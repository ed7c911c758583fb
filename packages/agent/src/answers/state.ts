/**
 * Schemas of the HTTP API's answers about the state of members.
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
  /** First on every stream: from here on. */
  /** The present entries that match. */
  z.object({ type: z.literal("open"), members: z.array(memberStateSchema) }),
  z.object({ type: z.literal("set"), ...change, value: z.unknown() }),
  z.object({
    type: z.literal("delete"),
    ...change,
    reason: z.enum(["deleted", "expired", "restarted", "memberGone"]),
  }),
  /** The reader was too slow for this many changes. */
  z.object({ type: z.literal("missed"), count: z.number() }),
]);

export type StateChangeJson = z.output<typeof stateChangeSchema>;

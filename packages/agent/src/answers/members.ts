/**
 * Schemas of the HTTP API's answers about members.
 * @module
 */
import * as z from "zod";

export const reasonSchema = z.object({ type: z.string(), text: z.string() });

export const memberSchema = z.object({
  name: z.string(),
  /** `ip:port`, IPv6 in brackets. */
  address: z.string(),
  state: z.enum(["alive", "suspect", "dead", "left"]),
  /** Grows when the member restarts or refutes. */
  incarnation: z.number(),
  /** Without `hs`, by which nodes of our kind know each other. */
  tags: z.record(z.string(), z.string()),
  /** When the answering node saw this state begin: ISO 8601, UTC, ms. */
  since: z.iso.datetime(),
  /** Why the answering node holds it to be so. */
  reason: reasonSchema,
});

export type MemberJson = z.output<typeof memberSchema>;

export const membersSchema = z.object({ members: z.array(memberSchema) });

/** Counters since the start, and groups of them by name. */
export const statsSchema = z.record(z.string(), z.unknown());

export const joinedSchema = z.object({
  contacted: z.array(z.string()),
  failed: z.array(
    z.object({ address: z.string(), reason: z.string(), detail: z.string().optional() }),
  ),
});

export const goneSchema = z.object({ name: z.string(), member: memberSchema.nullable() });

/** `told` is false if the leave timed out before it was gossiped often enough. */
export const leftSchema = z.object({ told: z.boolean() });

/** The part of an explanation that commands read. Its other fields differ between versions. */
export const explanationTextSchema = z.object({ text: z.array(z.string()) });

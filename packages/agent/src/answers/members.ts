/**
 * Schemas of the HTTP API's responses about members.
 * @module
 */
import * as z from "zod";

export const reasonSchema = z.object({
  type: z.string(),
  text: z.string(),
  /**
   * Only for the type `crashed`: the members that could not reach the member, starting with the
   * member whose watch has ended.
   */
  witnesses: z.array(z.string()).optional(),
});

export const memberSchema = z.object({
  name: z.string(),
  /** The address as `ip:port`, with an IPv6 address in brackets. */
  address: z.string(),
  state: z.enum(["alive", "suspect", "dead", "left"]),
  /** The incarnation number increases when the member restarts or refutes a suspicion. */
  incarnation: z.number(),
  /** The member's tags, except for `hs`, by which hearsay nodes recognize each other. */
  tags: z.record(z.string(), z.string()),
  /**
   * The time at which the responding node saw this state begin, in ISO 8601 format (UTC, with
   * milliseconds).
   */
  since: z.iso.datetime(),
  /** The reason why the responding node considers the member to be in this state. */
  reason: reasonSchema,
});

export type MemberJson = z.output<typeof memberSchema>;

export const membersSchema = z.object({ members: z.array(memberSchema) });

/** Named counters since the agent started, and named groups of such counters. */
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

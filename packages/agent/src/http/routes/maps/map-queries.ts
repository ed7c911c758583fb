/**
 * Parameters and errors that the routes of maps, sets and counters share.
 * @module
 */
import * as z from "zod";
import { RING_QUERY } from "../coordination/held-rings.ts";

/** How a new map resolves concurrent writes. If the map is already open, its kind must match. */
export const kindQuery = { conflict: z.enum(["last-writer-wins", "observed-remove"]).optional() };

/** How many other nodes must have the write before the answer is sent. */
export const copiesQuery = {
  copies: z
    .union([z.literal("all"), z.coerce.number().int().min(0)], 'a whole number, or "all"')
    .default(0),
};

/** The time after which the value is deleted. */
export const ttlQuery = { ttlMs: z.coerce.number("a number of milliseconds").optional() };

/** The map's own partition policy for updates. The agent keeps the policy until it exits. */
export const policyQuery = { policy: RING_QUERY.policy };

export const OPEN_ERRORS = ["ERR_OPTION", "ERR_KIND", "ERR_QUEUE_FULL"] as const;

export const WRITE_ERRORS = [
  "ERR_OPTION",
  "ERR_KIND",
  "ERR_MESSAGE_TOO_LARGE",
  "ERR_QUEUE_FULL",
  "ERR_TIMEOUT",
] as const;

/**
 * Schemas of the HTTP API's answers about encryption keys.
 * @module
 */
import * as z from "zod";

export const keysSchema = z.object({
  /** The one that encrypts is first. */
  keys: z.array(z.object({ fingerprint: z.string(), bytes: z.number(), primary: z.boolean() })),
});

export type KeysJson = z.output<typeof keysSchema>;

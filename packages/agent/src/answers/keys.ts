/**
 * Schemas of the HTTP API's responses about encryption keys.
 * @module
 */
import * as z from "zod";

export const keysSchema = z.object({
  /** The primary key, which is used for encryption, comes first. */
  keys: z.array(z.object({ fingerprint: z.string(), bytes: z.number(), primary: z.boolean() })),
});

export type KeysJson = z.output<typeof keysSchema>;

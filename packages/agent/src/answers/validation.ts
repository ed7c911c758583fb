/**
 * Validates an agent's responses against the schemas of its routes.
 *
 * A command may talk to an agent of the previous or the next release. A new field of a response is
 * therefore optional for one release, and unknown fields are kept for `--json`. These functions
 * return the original value, so a response schema must have no defaults and no transforms.
 * @module
 */
import * as z from "zod";

/** The schema for a response that the caller does not read. */
export const anything = z.unknown();

export function matches<T>(value: unknown, schema: z.ZodType<T>): value is T {
  return schema.safeParse(value).success;
}

/**
 * Parses a JSON string. Returns `undefined` if the JSON is invalid or does not match the schema.
 */
export function parsed<T>(json: string, schema: z.ZodType<T>): T | undefined {
  try {
    const value: unknown = JSON.parse(json);
    return matches(value, schema) ? value : undefined;
  } catch {
    return undefined;
  }
}

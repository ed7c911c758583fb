/**
 * Checks an agent's answers against the schemas of its routes.
 *
 * A command may talk to an agent of another version. So a field that is added to an answer must be
 * optional, and unknown fields are kept for `--json`. These functions return the original value,
 * so a schema of an answer must have no default and no transform.
 * @module
 */
import * as z from "zod";

/** For an answer that the caller does not read. */
export const anything = z.unknown();

export function matches<T>(value: unknown, schema: z.ZodType<T>): value is T {
  return schema.safeParse(value).success;
}

/** The value of a JSON string; `undefined` if the JSON is invalid or does not match the schema. */
export function parsed<T>(json: string, schema: z.ZodType<T>): T | undefined {
  try {
    const value: unknown = JSON.parse(json);
    return matches(value, schema) ? value : undefined;
  } catch {
    return undefined;
  }
}

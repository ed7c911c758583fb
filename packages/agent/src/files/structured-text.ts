/**
 * What the readers of JSON, YAML and TOML have in common.
 * @module
 */
import { UsageError } from "@hearsay/terminal";

/** The parsed content of a handwritten file. */
export interface StructuredText {
  readonly value: unknown;
  /** The `line:column` position of each top-level key, if the parser provides positions. */
  readonly places?: ReadonlyMap<string, string>;
  /**
   * The names of the tables that begin with a header, as `[tag]` does in TOML. Such a table
   * includes all lines up to the next header.
   */
  readonly headers?: ReadonlySet<string>;
}

/**
 * Parses the text of a file. Error messages never quote the text, because it may contain a key.
 * @throws UsageError
 */
export type TextReader = (file: string, text: string) => StructuredText;

/** The error for a file in which the parser has found no value. */
export function withoutContent(file: string, format: string): UsageError {
  return new UsageError(`${file}: expected ${format}, got an empty file or only comments`);
}

/** Converts an offset to `line:column`. */
export function placeOf(text: string, offset: number): string {
  const before = text.slice(0, offset).split("\n");
  return `${before.length}:${(before.at(-1) ?? "").length + 1}`;
}

/** Names the type of a parsed value. Errors do not quote the value, because it may be a secret. */
export function kindOf(value: unknown): string {
  if (value === null) return "null";
  if (typeof value === "object") return Array.isArray(value) ? "a list" : "an object";
  return `a ${typeof value}`;
}

/** The cause of an error for a value that must be a string. */
export function notString(value: unknown): string {
  const remedy = typeof value === "object" ? "" : "; put it in double quotes";
  return `expected a string, got ${kindOf(value)}${remedy}`;
}

/**
 * Parses handwritten TOML. Integers and booleans are converted to strings.
 *
 * Import this module only for a file that needs it.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import { parse, TomlError } from "smol-toml";
import { placeOf, withoutContent } from "./structured-text.ts";
import type { StructuredText } from "./structured-text.ts";

/** Matches a key or a table name at the start of a line. */
const NAME = /^(?<before>[ \t]*(?:\[+[ \t]*)?)["']?(?<name>[\w-]+)["']?[ \t]*[=.\]]/gmu;

const HEADER = /^[ \t]*\[[ \t]*["']?([\w-]+)["']?[ \t]*\]/gmu;

/** @throws UsageError */
export function readToml(file: string, text: string): StructuredText {
  const places = placesOf(text);
  const entries = Object.entries(parsed(file, text)).map(([name, value]) => {
    const refuse = (inner?: string): never => {
      const rule = "a string in quotes, a whole number, true or false";
      const at = places.has(name) ? `${file}:${places.get(name)}` : file;
      const which = inner === undefined ? name : `${name}: ${inner}`;
      throw new UsageError(`${at}: ${which}: expected ${rule}, got a fraction or a date`);
    };
    return [name, textsOf(value, refuse, 1)];
  });
  if (entries.length === 0) throw withoutContent(file, "TOML");
  const headers = new Set(Array.from(text.matchAll(HEADER), ([, name = ""]) => name));
  return { value: Object.fromEntries(entries), places, headers };
}

function parsed(file: string, text: string): object {
  try {
    return parse(text, { integersAsBigInt: true });
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    // Keep only the first line of the message, because the other lines quote the file's text.
    const cause = /^(?:Invalid TOML document: )?(.*)/u.exec(error.message)?.[1];
    throw new UsageError(`${file}:${error.line}:${error.column}: expected TOML: ${cause}`);
  }
}

/**
 * Converts values to strings. Fractions and dates are rejected, because the parser loses their
 * spelling: 1.10 would become 1.1. No option is nested deeper than one level.
 */
function textsOf(value: unknown, refuse: (inner?: string) => never, levels: number): unknown {
  if (typeof value === "number" || value instanceof Date) return refuse();
  if (typeof value !== "object" || value === null) return String(value);
  if (levels === 0) return value;
  const inner = (item: unknown, name: string): unknown =>
    textsOf(item, () => refuse(name), levels - 1);
  if (Array.isArray(value)) return value.map((item, i) => inner(item, `item ${i + 1}`));
  return Object.fromEntries(
    Object.entries(value).map(([name, item]) => [name, inner(item, JSON.stringify(name))]),
  );
}

/**
 * Finds the position of each key, because the parser keeps no positions. Top-level values precede
 * all tables, so the first line with a given name is the right line.
 */
function placesOf(text: string): Map<string, string> {
  const places = new Map<string, string>();
  for (const { groups: { before = "", name = "" } = {}, index } of text.matchAll(NAME)) {
    if (!places.has(name)) places.set(name, placeOf(text, index + before.length));
  }
  return places;
}

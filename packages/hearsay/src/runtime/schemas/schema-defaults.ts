/**
 * Adds a schema's defaults to a value before the value is sent. Otherwise a default such as a
 * random id or the current time would differ for every reader. Fields that the schema converts are
 * sent as they were given, because each reader converts them.
 *
 *     given            { price: "3" }
 *     schema's output  { price: 3, id: "x7" }
 *     sent             { price: "3", id: "x7" }
 *
 * Standard Schema does not expose which fields are defaults. A field therefore counts as a default
 * if only the output has it, and if the schema gives the same output when the field is added to the
 * input.
 * @see docs/protocols/requests.md#schemas
 * @module
 */
import { afterValidation, fieldAt } from "./validator.ts";
import type { Path, Validation, Validator } from "./validator.ts";

/**
 * The second attempt omits the fields that the schema has refused or converted in the first
 * attempt.
 */
const ATTEMPTS = 2;

/**
 * Returns the JSON text with the defaults added.
 * @param output the schema's output for `text`
 */
export function addDefaults(
  validator: Validator<unknown>,
  text: string,
  output: unknown,
): Validation<string> {
  const attempt = (paths: readonly Path[], left: number): Validation<string> => {
    if (paths.length === 0 || left === 0) return { value: text };
    const filled = JSON.parse(text) as unknown;
    for (const path of paths) {
      const parent = fieldAt(filled, path.slice(0, -1)) as Record<PropertyKey, unknown>;
      parent[path.at(-1) as PropertyKey] = fieldAt(output, path);
    }
    const candidate = JSON.stringify(filled);
    return afterValidation(validator.validate(JSON.parse(candidate)), (again) => {
      if (again.error === undefined && isSame(again.value, output)) return { value: candidate };
      const isStable = (path: Path): boolean =>
        again.error === undefined
          ? isSame(fieldAt(again.value, path), fieldAt(output, path))
          : !again.paths?.some((refused) => path.every((key, i) => key === String(refused[i])));
      const stable = paths.filter(isStable);
      return stable.length < paths.length ? attempt(stable, left - 1) : { value: text };
    });
  };
  return attempt(addedPaths(JSON.parse(text), output, []), ATTEMPTS);
}

/** Returns the paths of the fields that only the output has, and that JSON can represent. */
function addedPaths(input: unknown, output: unknown, path: Path, found: Path[] = []): Path[] {
  if (!isObject(input) || !isObject(output)) return found;
  if (Array.isArray(input) !== Array.isArray(output)) return found;
  for (const key of Object.keys(output)) {
    if (!Object.hasOwn(input, key)) {
      if (!Array.isArray(input) && hasJson(output[key])) found.push([...path, key]);
    } else if (isObject(input[key])) addedPaths(input[key], output[key], [...path, key], found);
  }
  return found;
}

function hasJson(value: unknown): boolean {
  try {
    return JSON.stringify(value) !== undefined;
  } catch {
    return false;
  }
}

/** Compares two values as JSON, ignoring the order of fields. */
function isSame(a: unknown, b: unknown): boolean {
  try {
    return JSON.stringify(a, canonical) === JSON.stringify(b, canonical);
  } catch {
    // The output contains a cycle.
    return false;
  }
}

function canonical(_key: string, value: unknown): unknown {
  if (typeof value === "bigint") return `${value}n`;
  if (value instanceof Map || value instanceof Set) return [...value];
  if (!isObject(value) || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}

/**
 * Parses values that are given on the command line.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import { inexactNumber } from "../files/exact-numbers.ts";

/**
 * Parses the argument as JSON if it is valid JSON (`true`, `7`, `"7"`, `{"on":true}`), and returns
 * it as a string otherwise. A number that would not read back as it was typed, such as `1.10` or a
 * 20-digit integer, also stays a string.
 * @throws UsageError if an object or an array contains a number that would lose precision
 */
export function valueOf(text: string): unknown {
  const value = parsed(text);
  if (typeof value === "number" || typeof value === "boolean" || value === null) {
    return String(value) === text ? value : text;
  }
  const number = typeof value === "object" ? inexactNumber(text) : undefined;
  if (number === undefined) return value;
  const remedy = `put it in double quotes: "${number}"`;
  throw new UsageError(`value: ${number} has more digits than a JSON number keeps; ${remedy}`);
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/**
 * Parses the JSON of one line of a backup, and explains why a line is not one JSON object. No error
 * message quotes the line, because the line may contain a secret.
 * @module
 */
import { invisibleAdvice } from "./invisible.ts";
import { strictJsonError } from "./json-text.ts";

const EXPECTED = 'expected one complete JSON object, such as {"key":"a","value":1}';
const COMPACT = "for one object per line, use jq -c";

/** @param indent the number of characters before `text` in its line */
export function parseObject(text: string, indent: number): Record<string, unknown> {
  try {
    if (text.startsWith("{")) return JSON.parse(text) as Record<string, unknown>;
  } catch {
    // The parser's message quotes the line.
  }
  throw new Error(causeOf(text, indent));
}

function causeOf(text: string, indent: number): string {
  if (!text.startsWith("{")) return `${EXPECTED}, got ${otherContent(text)}`;
  const { offset, cause } = strictJsonError(text) ?? { offset: 0, cause: EXPECTED };
  const [before, rest] = [text.slice(0, offset), text.slice(offset)];
  // A truncated line may end inside a string, a number, or a word such as true.
  if (/^(?:"(?:[^"\\]|\\.)*\\?|[\w.+-]*)$/u.test(rest) && !isObject(before)) {
    return /[[{]$/u.test(text)
      ? `${EXPECTED}, got an object that continues in the next line; ${COMPACT}`
      : `${EXPECTED}, got a line that ends inside its object; check whether the file is truncated, a quote or a brace is missing, or the object continues in the next line`;
  }
  const column = `column ${indent + offset + 1}`;
  const invisible = invisibleAdvice(rest.charAt(0));
  if (invisible !== undefined) return `${column} has ${invisible}`;
  if (!isObject(before)) return `${column}: ${cause}`;
  if (rest.startsWith("{")) return `${column}: expected a new line before this object; ${COMPACT}`;
  const got = rest.startsWith(",") ? "a comma" : "more text";
  return `${column}: expected the end of the line after the object, got ${got}; delete it`;
}

function otherContent(text: string): string {
  if (text.startsWith("[")) return "an array; for one object per line, use jq -c '.[]'";
  if (/^(?:```|~~~)/u.test(text)) return "a Markdown code fence; delete this line";
  if (/^(?:#|\/[/*])/u.test(text)) return "a comment; delete this line";
  return invisibleAdvice(text.charAt(0)) ?? 'a line that does not start with "{"';
}

function isObject(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

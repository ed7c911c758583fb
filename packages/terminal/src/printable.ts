/**
 * Makes untrusted text safe to print. Names and tags come from peers, and a terminal interprets
 * control characters.
 * @module
 */
import { isPrintableAscii, lazyPattern } from "./lazy-pattern.ts";

const OBEYED = lazyPattern(String.raw`[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]`, "gu");

/**
 * Formats a value for safe printing. A string is printed without quotes, and any other value as
 * JSON.
 */
export function printableValue(value: unknown): string {
  return printable(typeof value === "string" ? value : JSON.stringify(value));
}

/**
 * Escapes the characters in a JSON string that a terminal would interpret. The result is JSON with
 * the same value.
 */
export function printableJson(json: string): string {
  if (isPrintableAscii(json)) return json;
  return json.replaceAll(OBEYED(), (character) => {
    return `\\u${(character.codePointAt(0) as number).toString(16).padStart(4, "0")}`;
  });
}

/**
 * Replaces the characters that a terminal would interpret with visible escapes, such as `\u{1b}`
 * for ESC.
 */
export function printable(text: string): string {
  if (isPrintableAscii(text)) return text;
  return text.replaceAll(OBEYED(), (character) => {
    return `\\u{${(character.codePointAt(0) as number).toString(16)}}`;
  });
}

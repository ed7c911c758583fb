/**
 * Makes untrusted text safe to print. Names and tags come from peers, and a terminal interprets
 * control characters.
 * @module
 */
import { isPrintableAscii, lazyPattern } from "./lazy-pattern.ts";

const OBEYED = lazyPattern(String.raw`[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]`, "gu");

/** Texts as they are, all else in JSON. */
export function printableValue(value: unknown): string {
  return printable(typeof value === "string" ? value : JSON.stringify(value));
}

/** A JSON text with the same value, in which the characters that a terminal would obey are escaped. */
export function printableJson(json: string): string {
  if (isPrintableAscii(json)) return json;
  return json.replaceAll(OBEYED(), (character) => {
    return `\\u${(character.codePointAt(0) as number).toString(16).padStart(4, "0")}`;
  });
}

/** The text with what a terminal would obey shown instead, `\u{1b}` for escape. */
export function printable(text: string): string {
  if (isPrintableAscii(text)) return text;
  return text.replaceAll(OBEYED(), (character) => {
    return `\\u{${(character.codePointAt(0) as number).toString(16)}}`;
  });
}

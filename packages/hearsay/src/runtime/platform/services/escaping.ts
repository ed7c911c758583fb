/**
 * Converts any string to printable ASCII, and back.
 *
 * PostgreSQL cannot store NUL, a database may use an encoding other than UTF-8, and UTF-8 turns all
 * lone surrogates into the same character. Therefore `%`, and each UTF-16 code unit that is not
 * printable ASCII, is written as `%` followed by four hex digits. Stored records depend on this
 * format.
 * @module
 */

const UNPRINTABLE = /[^ -$&-~]/u;

export function escapeText(text: string): string {
  if (!UNPRINTABLE.test(text)) return text;
  return text.replaceAll(/[^ -$&-~]/gu, (character) => {
    const units = character.split("").map((unit) => unit.charCodeAt(0));
    return units.map((unit) => `%${unit.toString(16).padStart(4, "0")}`).join("");
  });
}

export function unescapeText(text: string): string {
  if (!text.includes("%")) return text;
  return text.replaceAll(/%[\da-f]{4}/gu, (escaped) => {
    return String.fromCharCode(Number.parseInt(escaped.slice(1), 16));
  });
}

/**
 * Any text as printable ASCII, and back.
 *
 * PostgreSQL stores no NUL, a database may have another encoding than UTF-8, and UTF-8 makes all lone surrogates the same. So `%`
 * and each UTF-16 unit that is not printable ASCII become `%` and four hex digits. Stored records depend on this form.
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

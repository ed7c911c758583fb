/**
 * Names of members in commands that people copy into a shell.
 * @module
 */

/** The text as one word of a shell: in quotes unless it has letters, digits and harmless signs only. */
export function shellWord(text: string): string {
  return /^[\w.:@%+][\w.:@%+-]*$/u.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/**
 * Names, times and shell words in the sentences of findings.
 * @module
 */
import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../../core/kernel/index.ts";

/** The first five, and how many more. */
export function namesOf(all: readonly string[]): string {
  const names = all.slice(0, 5);
  const more = all.length > names.length ? ` and ${all.length - names.length} more` : "";
  return names.join(", ") + more;
}

export function seconds(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
}

/** In the largest unit that fits: `3 hours`. */
export function time(ms: number): string {
  const units = [
    [DAY_MS, "day"],
    [HOUR_MS, "hour"],
    [MINUTE_MS, "minute"],
  ] as const;
  for (const [unit, word] of units) {
    const count = Math.floor(ms / unit);
    if (count > 0) return `${count} ${word}${count === 1 ? "" : "s"}`;
  }
  return seconds(ms);
}

/** The text as one word of a shell: in quotes unless it has letters, digits and harmless signs only. */
export function shellWord(text: string): string {
  return /^[\w.:@%+][\w.:@%+-]*$/u.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/**
 * Formats names, durations and shell arguments for the sentences of findings.
 * @module
 */
import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../../core/kernel/index.ts";

/** Lists the first five names, followed by the number of further names. */
export function namesOf(all: readonly string[]): string {
  const names = all.slice(0, 5);
  const more = all.length > names.length ? ` and ${all.length - names.length} more` : "";
  return names.join(", ") + more;
}

export function seconds(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
}

/** Formats a duration in the largest unit that fits, such as `3 hours`. */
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

/**
 * Formats a string as one shell argument. It is quoted unless it contains only letters, digits and
 * harmless punctuation.
 */
export function shellWord(text: string): string {
  return /^[\w.:@%+][\w.:@%+-]*$/u.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

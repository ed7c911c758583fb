/**
 * Formats durations for display: `3 s`, `4 min`, `2 hours`, `12 days`.
 * @module
 */

const UNITS: readonly (readonly [ms: number, one: string, many: string])[] = [
  [86_400_000, "day", "days"],
  [3_600_000, "hour", "hours"],
  [60_000, "min", "min"],
  [1000, "s", "s"],
];

/** Uses the largest unit that fits at least once. */
export function duration(ms: number): string {
  for (const [unit, one, many] of UNITS) {
    const count = Math.floor(ms / unit);
    if (count >= 1) return `${count} ${count === 1 ? one : many}`;
  }
  return "0 s";
}

const time = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });
const day = new Intl.DateTimeFormat(undefined, { day: "numeric", month: "short" });

/** Formats a time such as `14:03:07`. The date is added if it differs from the date of `now`. */
export function clockTime(at: number, now: number): string {
  const isToday = new Date(at).toDateString() === new Date(now).toDateString();
  return isToday ? time.format(at) : `${day.format(at)}, ${time.format(at)}`;
}

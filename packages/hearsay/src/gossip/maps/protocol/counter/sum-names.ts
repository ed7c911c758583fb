/**
 * The names of the rows of a shared counter. A name contains the time at which its sum began, so
 * that all nodes agree on which sums are old.
 *
 *     @0t7xk2mq3f9a     the first sum of a process: its start time in seconds, and the replica id
 *     +0t80a1cq3f9a     a later sum of the same process
 *     =0t7w000,2n9,-5   the total of all sums that began before a time: that time, the number
 *                       of additions, and their value
 *     q3f9a             a sum in a snapshot of version 0.1, which is never compacted
 *
 * All numbers are in base 36.
 * @module
 */

/** The result of compacting all sums that began before a given time. */
export interface Total {
  /** The time before which the sums began, in seconds since 1970. */
  readonly before: number;
  /** The number of additions that the total contains. */
  readonly additions: number;
  readonly value: number;
}

/** The total of a counter that has compacted nothing. */
export const NO_TOTAL: Total = { before: 0, additions: 0, value: 0 };

/**
 * The maximum size in bytes of a sum's or total's name that a node creates. The longest name of a
 * total needs 33 bytes.
 */
export const SUM_NAME_BYTES = 64;

/** Seven digits in base 36 can count the seconds of 2,400 years. */
const TIME_DIGITS = 7;
const SUM_NAME = /^[@+][\da-z]{7}/u;

export function sumName(began: number, replica: string, isFirst: boolean): string {
  return `${isFirst ? "@" : "+"}${timeText(began)}${replica}`;
}

/** Returns the start time of a sum in seconds since 1970, or `undefined` for any other name. */
export function beganAt(name: string): number | undefined {
  return SUM_NAME.test(name) ? Number.parseInt(name.slice(1, 1 + TIME_DIGITS), 36) : undefined;
}

/** The replica that adds to a sum. */
export function replicaOfSum(name: string): string {
  return name.replace(SUM_NAME, "");
}

/** Whether a sum is the first one of its process. */
export function isFirstSum(name: string): boolean {
  return name.startsWith("@");
}

export function totalName({ before, additions, value }: Total): string {
  return `=${timeText(before)},${additions.toString(36)},${value.toString(36)}`;
}

/** Parses the name of a total. Returns `undefined` for any other name. */
export function totalNamed(name: string): Total | undefined {
  if (!name.startsWith("=")) return undefined;
  const numbers = name.slice(1).split(",", 3);
  const [before = 0, additions = 0, value = 0] = numbers.map((text) => Number.parseInt(text, 36));
  const total = { before, additions, value };
  const isValid = [before, additions, value].every(Number.isSafeInteger) && additions >= 0;
  return isValid && before > 0 && totalName(total) === name ? total : undefined;
}

/**
 * Returns a positive number if `a` replaces `b`, because `a` covers a later time or contains more
 * additions.
 */
export function compareTotals(a: Total, b: Total): number {
  return a.before - b.before || a.additions - b.additions || a.value - b.value;
}

function timeText(seconds: number): string {
  return seconds.toString(36).padStart(TIME_DIGITS, "0");
}

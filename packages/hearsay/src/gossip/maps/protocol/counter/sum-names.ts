/**
 * The names of the rows of a shared counter. A name says when its sum began, so that all nodes agree on which sums are old.
 *
 *     @0t7xk2mq3f9a     the first sum of a process: the second in which it began, and the replica
 *     +0t80a1cq3f9a     a later sum of that process
 *     =0t7w000,2n9,-5   the total of all sums that began before that second: how many additions, and their value
 *     q3f9a             a sum of 0.1: it is never folded
 *
 * Numbers have base 36.
 * @module
 */

/** All sums that began before a time, folded into one. */
export interface Total {
  /** Seconds since 1970. */
  readonly before: number;
  /** How many additions it contains. */
  readonly additions: number;
  readonly value: number;
}

/** The total of a counter that has folded nothing. */
export const NO_TOTAL: Total = { before: 0, additions: 0, value: 0 };

/**
 * The maximum bytes of the name of a sum or a total that a node creates. The longest total needs
 * 33.
 */
export const SUM_NAME_BYTES = 64;

/** In base 36, enough for the seconds of 2,400 years. */
const TIME_DIGITS = 7;
const SUM_NAME = /^[@+][\da-z]{7}/u;

export function sumName(began: number, replica: string, isFirst: boolean): string {
  return `${isFirst ? "@" : "+"}${timeText(began)}${replica}`;
}

/** When a sum began, in seconds since 1970; `undefined` for other names. */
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

/** The total that a name describes; `undefined` for other names. */
export function totalNamed(name: string): Total | undefined {
  if (!name.startsWith("=")) return undefined;
  const numbers = name.slice(1).split(",", 3);
  const [before = 0, additions = 0, value = 0] = numbers.map((text) => Number.parseInt(text, 36));
  const total = { before, additions, value };
  const isValid = [before, additions, value].every(Number.isSafeInteger) && additions >= 0;
  return isValid && before > 0 && totalName(total) === name ? total : undefined;
}

/** Positive if `a` replaces `b`, because it covers a later time or contains more additions. */
export function compareTotals(a: Total, b: Total): number {
  return a.before - b.before || a.additions - b.additions || a.value - b.value;
}

function timeText(seconds: number): string {
  return seconds.toString(36).padStart(TIME_DIGITS, "0");
}

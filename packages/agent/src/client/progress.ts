/**
 * Reports the progress of a long-running command.
 * @module
 */
import type { Output } from "@hearsay/terminal";

const REPORTED_KEYS = 10_000;

export function keyCount(count: number): string {
  return `${count} ${count === 1 ? "key" : "keys"}`;
}

/** Returns a function that takes the number of keys so far, and prints a line for every 10,000. */
export function keyProgress(output: Output, verb: string, total?: number): (keys: number) => void {
  let next = REPORTED_KEYS;
  return (keys) => {
    if (keys < next) return;
    next += REPORTED_KEYS;
    output.write(`${verb}: ${keys}${total === undefined ? "" : ` of ${total}`} keys\n`);
  };
}

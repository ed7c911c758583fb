/**
 * Publisher names that are unique to one lifetime of a node, from its start to its exit.
 *
 * A restarted node numbers its publications from 1 again, so they look like duplicates unless its
 * epoch is higher. A clock cannot guarantee a higher epoch, and only the membership protocol can
 * correct an epoch.
 * @module
 */
import type { Rng } from "../../core/kernel/index.ts";

const PROCESS_ID_DIGITS = 8;

/**
 * Returns a `name` for a broadcast protocol that the node has not used before any earlier restart,
 * so that any `epoch` is safe to use. The result is 9 bytes longer than `name`.
 */
export function originOfRun(name: string, rng: Rng): string {
  const digits = Array.from({ length: PROCESS_ID_DIGITS }, () => rng.below(36).toString(36));
  return `${name}#${digits.join("")}`;
}

/** Returns the name that was passed to `originOfRun`. */
export function nameOfOrigin(origin: string): string {
  return origin.at(-PROCESS_ID_DIGITS - 1) === "#"
    ? origin.slice(0, -PROCESS_ID_DIGITS - 1)
    : origin;
}

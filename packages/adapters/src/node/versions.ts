/**
 * Rejects framework versions that an adapter does not support.
 *
 * The package does not use peer dependency ranges for this, because npm would enforce them even for
 * frameworks whose adapters the program does not use.
 * @module
 */
import { HearsayError } from "hearsay";

export function isAtLeast(version: string, oldest: string): boolean {
  return version.localeCompare(oldest, "en", { numeric: true }) >= 0;
}

/**
 * Throws `ERR_OPTION` if `found` is older than `oldest`. An unknown version, as in some bundles, is
 * accepted.
 */
export function requireVersion(framework: string, found: string | undefined, oldest: string): void {
  if (found === undefined || isAtLeast(found, oldest)) return;
  throw new HearsayError(
    "ERR_OPTION",
    `@hearsay/adapters needs ${framework} ${oldest} or later, but the program has ${found}: update ${framework}`,
    { expected: `${framework} ${oldest} or later`, received: found },
  );
}

/**
 * Refuses a version of a framework that an adapter cannot work with.
 *
 * The package has no ranges of peers for this: npm enforces them also for a framework whose adapter the program does not use.
 * @module
 */
import { HearsayError } from "hearsay";

/** Throws `ERR_OPTION` if `found` is before `oldest`. A version that is not known, as in some bundles, passes. */
export function requireVersion(framework: string, found: string | undefined, oldest: string): void {
  if (found === undefined || found.localeCompare(oldest, "en", { numeric: true }) >= 0) return;
  throw new HearsayError(
    "ERR_OPTION",
    `@hearsay/adapters needs ${framework} ${oldest} or later, but the program has ${found}: update ${framework}`,
    { expected: `${framework} ${oldest} or later`, received: found },
  );
}

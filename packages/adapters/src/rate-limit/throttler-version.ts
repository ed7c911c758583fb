/**
 * Finds the version of @nestjs/throttler. Versions 4 and 5 call a storage alike, but 4 means seconds.
 * @module
 */
import { createRequire } from "node:module";

/** `undefined` if it cannot be found, as in a bundle. */
export function throttlerVersion(): string | undefined {
  try {
    const load = createRequire(import.meta.url);
    return (load("@nestjs/throttler/package.json") as { version?: string }).version;
  } catch {
    return undefined;
  }
}

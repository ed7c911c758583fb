/**
 * Runs before each test file: one seed for all property tests, and one patience for all polls.
 * @module
 */
import fc from "fast-check";
import { vi } from "vitest";
import { PATIENCE_MS, SEED } from "./gate.mjs";

fc.configureGlobal({ seed: SEED });

// `expect.poll` takes its default from vitest.config.ts. These two have no such option.
for (const name of /** @type {const} */ (["waitFor", "waitUntil"])) {
  /** @type {(look: any, options: object) => Promise<any>} */
  const wait = vi[name];
  // Test files share a process.
  if (wait.name === "patiently") continue;
  vi[name] = function patiently(/** @type {unknown} */ look, options = {}) {
    const own = typeof options === "number" ? { timeout: options } : options;
    return wait(look, { timeout: PATIENCE_MS, ...own });
  };
}

/**
 * `npm test -- <args>` prepares a fresh clone and runs tests. Arguments go to vitest.
 *
 * Without a file or a project in them, only the quick tests run. The modes `quick` and `slow` are
 * those of `vitest.config.ts`; `npm run test:slow` and `npm run test:all` name theirs.
 * A run that leaves a process behind fails.
 * @module
 */
import { join } from "node:path";
import { bootstrap, root } from "./bootstrap.mjs";
import { guardAgainstLeftovers } from "./leftover-processes.mjs";
import { runChild } from "./run-child.mjs";

bootstrap();
const args = process.argv.slice(2);
const mode = (await selectsTests(args)) ? [] : ["--mode", "quick"];
// `run`: once, never the watch mode, whether or not the output is a terminal.
const program = join(root, "node_modules", "vitest", "vitest.mjs");
runChild([program, "run", ...mode, ...args], root, guardAgainstLeftovers());

/**
 * Whether the arguments name files, projects or a mode.
 * @param {readonly string[]} given
 * @returns {Promise<boolean>}
 */
async function selectsTests(given) {
  if (given.length === 0) return false;
  // Not at the top of this file: `bootstrap` installs vitest.
  const { parseCLI } = await import("vitest/node");
  const { filter, options } = parseCLI(["vitest", "run", ...given]);
  return filter.length > 0 || options.project !== undefined || options.mode !== undefined;
}

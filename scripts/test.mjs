/**
 * `npm test -- <args>` prepares a fresh clone and runs tests. The arguments are passed to vitest.
 *
 * If the arguments name no file and no project, only the quick tests run. The modes `quick` and
 * `slow` are defined in `vitest.config.ts`, and `npm run test:slow` and `npm run test:all` select
 * their own modes. If the arguments name files, the script builds only if one of those files needs
 * a build. A run that leaves a process behind fails.
 * @module
 */
import { join } from "node:path";
import { build, install, root } from "./bootstrap.mjs";
import { needsBuild } from "./build-need.mjs";
import { guardAgainstLeftovers } from "./leftover-processes.mjs";
import { runChild } from "./run-child.mjs";

install();
// vitest is imported dynamically, because it may not exist until `install` has run.
const { createVitest, parseCLI } = await import("vitest/node");
const args = process.argv.slice(2);
const { filter, options } = parseCLI(["vitest", "run", ...args]);
const selects = filter.length > 0 || options.project !== undefined || options.mode !== undefined;
const mode = selects ? [] : ["--mode", "quick"];
// The quick tests need only the bundles, which take half as long as a build that checks types.
if (!selects) build("build");
else if (filter.length === 0 || (await selectionNeedsBuild())) build("development");
else console.error("No build: the selected tests use only the sources.");
// `run` keeps vitest out of watch mode, whether or not the output is a terminal.
const program = join(root, "node_modules", "vitest", "vitest.mjs");
runChild([program, "run", ...mode, ...args], root, guardAgainstLeftovers());

async function selectionNeedsBuild() {
  // `createVitest` sets variables such as NODE_ENV, which must not affect the build.
  const variables = new Set(Object.keys(process.env));
  const vitest = await createVitest("test", { root, watch: false, includeTaskLocation: true });
  try {
    const files = await vitest.globTestSpecifications(filter);
    return files.some(({ moduleId }) => needsBuild(moduleId));
  } finally {
    await vitest.close();
    for (const name of Object.keys(process.env)) if (!variables.has(name)) delete process.env[name];
  }
}

/**
 * Checks a change: types, the quick scans, the quick tests, and the slow tests of the changed
 * features.
 *
 *     npm run check:changed              the changes since `origin/main`, or else since `main`
 *     npm run check:changed -- HEAD      only the changes that are not committed
 *     npm run check:changed -- --list    prints the selected commands, and runs nothing
 * @module
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../../scripts/bootstrap.mjs";
import { changedFiles, defaultBase, treeFiles } from "./changed-files.mjs";
import { changedFeatures, testsFor } from "./features.mjs";
import { PassedSteps } from "./passed-steps.mjs";
import { changeStages } from "./plans.mjs";
import { conclude, print, runStages } from "./runner.mjs";

/**
 * The tests in `interop/` are left to the gate, because they need programs that npm does not
 * install.
 */
const SLOW_TEST = /(?:\.slow|^fuzz\/src\/fuzz)\.test\.ts$/u;

const { values, positionals } = parseArgs({
  options: { list: { type: "boolean" } },
  allowPositionals: true,
});
if (positionals.length > 1) throw new Error("name at most one base: npm run check:changed -- BASE");
const base = positionals[0] ?? defaultBase(root);
const changed = changedFiles(root, base);
print(`Files changed since ${base}: ${changed.length}`);
print(`Changed features: ${changedFeatures(changed).join(", ") || "none"}`);

const slow = treeFiles(root).filter((file) => SLOW_TEST.test(file) && existsSync(join(root, file)));
const stages = changeStages(testsFor(changed, slow));
if (values.list) {
  for (const { command } of stages.flatMap(({ steps }) => steps)) print(command.join(" "));
} else {
  const passed = process.env["CI"] === "true" ? undefined : new PassedSteps(root, process.env);
  conclude(await runStages(stages, passed));
}

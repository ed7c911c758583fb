/**
 * Runs the part of the gate that a change can affect.
 *
 *     npm run check:changed              the changes since `origin/main`, or else since `main`
 *     npm run check:changed -- HEAD      only the changes that are not committed
 *     npm run check:changed -- --list    prints the selected commands, and runs nothing
 * @module
 */
import { execFileSync } from "node:child_process";
import { readFileSync, statSync } from "node:fs";
import { join, relative } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../scripts/bootstrap.mjs";
import { affectedBy } from "./affected.mjs";
import { changedFiles, defaultBase } from "./changed-files.mjs";
import { gateStages } from "./plans.mjs";
import { conclude, print, runStages } from "./runner.mjs";
import { GATE } from "./steps.mjs";

const { values, positionals } = parseArgs({
  options: { list: { type: "boolean" } },
  allowPositionals: true,
});
if (positionals.length > 1) throw new Error("name at most one base: npm run check:changed -- BASE");
const base = positionals[0] ?? defaultBase(root);
const changed = changedFiles(root, base);
print(`Files changed since ${base}: ${changed.length}`);

const select = affectedBy(changed, listTests(), read);
if (values.list) for (const step of GATE.flatMap(select)) print(step.command.join(" "));
else conclude(await runStages(changed.length === 0 ? [] : gateStages(select)));

/** @returns {import("./affected.mjs").TestFile[]} */
function listTests() {
  const args = [join(root, "node_modules/vitest/vitest.mjs"), "list", "--filesOnly", "--json"];
  /** @type {{ file: string, projectName: string }[]} */
  const listed = JSON.parse(execFileSync(process.execPath, args, { cwd: root, encoding: "utf8" }));
  return listed.map(({ file, projectName }) => {
    return { file: relative(root, file).replaceAll("\\", "/"), project: projectName };
  });
}

/** @param {string} file */
function read(file) {
  const path = join(root, file);
  const isFile = statSync(path, { throwIfNoEntry: false })?.isFile() ?? false;
  return isFile ? readFileSync(path, "utf8") : undefined;
}

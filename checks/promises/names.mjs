/**
 * Promise: every name that the manual of the previous release shows can still be loaded with
 * `import`, with `require`, and by the compiler. `baseline/names.json` lists them by subpath.
 * @module
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, run } from "../gate/programs.mjs";
import { root } from "../rules/sources.mjs";
import { baselineFolder, copyPrograms, readJson, runProgram } from "./baseline.mjs";

/** @typedef {Record<string, string[]>} Names Exported names, keyed by subpath. */

/** The timeout for a compiler that hangs. */
const BOUND_MS = 300_000;

/**
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {import("./baseline.mjs").Assertions} assertions
 */
export async function checkNames({ name, old, work }, assertions) {
  /** @type {Names} */
  const promised = readJson(baselineFolder, "names.json");
  /** @type {(folder: string, how: string) => Promise<Names>} */
  const valuesIn = (folder, how) =>
    runProgram(folder, "list-values.mjs", [how, ...Object.keys(promised)]);
  copyPrograms(work);
  for (const how of ["import", "require"]) {
    // The release itself tells which of the names are values.
    const [before, today] = [await valuesIn(old.folder, how), await valuesIn(work, how)];
    for (const [subpath, names] of Object.entries(promised)) {
      const missing = names.filter((one) => {
        return before[subpath]?.includes(one) && !today[subpath]?.includes(one);
      });
      assertions.that(
        missing.length === 0,
        `\`${how}\` finds in ${subpath} every documented value of ${name}`,
        `missing: ${missing.join(", ")}`,
      );
    }
  }
  const outcome = await compile(promised, work);
  assertions.that(
    outcome.code === 0,
    `every documented name of ${name} is in the published declarations`,
    describe(outcome),
  );
}

/**
 * Compiles a program that imports every name.
 * @param {Names} promised
 * @param {string} work
 */
function compile(promised, work) {
  const imports = Object.entries(promised).map(([subpath, names], index) => {
    const list = names.map((name) => `${name} as ${name}_${index}`).join(", ");
    return `import type { ${list} } from "${subpath}";\n`;
  });
  writeFileSync(join(work, "names.mts"), imports.join(""));
  const compilerOptions = {
    strict: true,
    noEmit: true,
    skipLibCheck: true,
    target: "es2025",
    module: "nodenext",
    types: ["node"],
    typeRoots: [join(root, "node_modules", "@types")],
  };
  const project = { compilerOptions, files: ["names.mts"] };
  writeFileSync(join(work, "tsconfig.json"), JSON.stringify(project));
  const compiler = join(root, "node_modules", "typescript", "bin", "tsc");
  return run(process.execPath, [compiler, "-p", "."], { cwd: work, timeoutMs: BOUND_MS });
}

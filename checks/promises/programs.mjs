/**
 * Promise: a program that ran with the baseline runs unchanged today, and prints the same.
 * @module
 */
import { cpSync, existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { isNightly } from "../../scripts/gate.mjs";
import { checkExamples } from "../examples.mjs";
import { root } from "../sources.mjs";
import { BASELINES, baselinesFolder, isRepeated } from "./baseline.mjs";

/**
 * In the baselines these need a quiet machine: they give up after ten seconds, take an early estimate, or
 * read a lease of 300 ms. The gate runs those of `examples/`, which make the same calls and wait.
 */
const NEED_LUCK = new Set(["partial-views.mjs", "mean-load.mjs", "state.mjs"]);

/** Outputs that a bug fix has changed. README.md names each fix. */
const CORRECTED = join(root, "checks", "promises", "corrected");

const PROGRAM = /\.(?:mjs|ts)$/u;

/**
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {import("./baseline.mjs").Assertions} assertions
 */
export async function checkPrograms(comparison, assertions) {
  const { name, folder, work } = comparison;
  const earlier = BASELINES.slice(0, BASELINES.indexOf(name));
  // The gate runs the oldest version of each program, and the nightly run each distinct version.
  const later = isNightly ? comparison.later : new Map();
  cpSync(join(folder, "examples"), join(work, "examples"), { recursive: true });
  for (const file of readdirSync(join(work, "examples"))) {
    const path = join("examples", file);
    if (existsSync(join(CORRECTED, file))) cpSync(join(CORRECTED, file), join(work, path));
    if (!PROGRAM.test(path)) continue;
    const hasOlder = earlier.some((version) => existsSync(join(baselinesFolder, version, path)));
    const isLeftOut = !isNightly && (hasOlder || NEED_LUCK.has(file));
    // `../examples.mjs` runs those that the repository still has.
    const paths = [path, path.replace(PROGRAM, ".out")];
    if (isLeftOut || isRepeated({ folder, later }, paths, [root])) rmSync(join(work, path));
  }
  await checkExamples(work, assertions, undefined, 2);
}

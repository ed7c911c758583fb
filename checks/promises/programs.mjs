/**
 * Promise: a program that ran with the baseline runs unchanged today, and prints the same.
 * @module
 */
import { cpSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { isNightly } from "../../scripts/gate.mjs";
import { checkExamples } from "../examples.mjs";
import { root } from "../sources.mjs";
import { isRepeated } from "./baseline.mjs";

/**
 * In the baselines these need a quiet machine: they give up after ten seconds, take an early estimate, or
 * read a lease of 300 ms. The gate runs those of `examples/`, which make the same calls and wait.
 */
const NEED_LUCK = new Set(["partial-views.mjs", "mean-load.mjs", "state.mjs"]);

/**
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {import("./baseline.mjs").Assertions} assertions
 */
export async function checkPrograms(comparison, assertions) {
  const { folder, work } = comparison;
  cpSync(join(folder, "examples"), join(work, "examples"), { recursive: true });
  for (const file of readdirSync(join(work, "examples"))) {
    const path = join("examples", file);
    if (!path.endsWith(".mjs")) continue;
    const isLeftOut = !isNightly && NEED_LUCK.has(file);
    // `../examples.mjs` runs those that the repository still has.
    const paths = [path, path.replace(/mjs$/u, "out")];
    if (isLeftOut || isRepeated(comparison, paths, [root])) rmSync(join(work, path));
  }
  await checkExamples(work, assertions, undefined, 2);
}

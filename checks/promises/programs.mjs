/**
 * Promise: a program that ran with an earlier version runs unchanged with the current version, and
 * prints the same output.
 * @module
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isNightly } from "../../scripts/gate.mjs";
import { checkExamples } from "../packages/examples.mjs";
import { root } from "../rules/sources.mjs";
import { BASELINES } from "./baseline.mjs";
import { frozenFiles, writeFiles } from "./frozen.mjs";

/** The only program that the gate runs. */
const SAMPLE = "0.1/feature-flags.mjs";

const PROGRAM = /\.(?:mjs|ts)$/u;

/**
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {import("./baseline.mjs").Assertions} assertions
 */
export async function checkPrograms({ work }, assertions) {
  const chosen = distinctPrograms().filter(({ name }) => isNightly || name === SAMPLE);
  assertions.that(chosen.length > 0, `the baselines have the program ${SAMPLE}`);
  for (const { files } of chosen) writeFiles(files, join(work, "examples"));
  // The programs run one at a time, because some are CPU-bound and others run real-time clusters.
  await checkExamples(work, assertions);
}

/**
 * Returns each distinct version of each program, with its expected output. Versions that differ
 * only in comment lines count as the same. File names start with the version, so that a failure
 * shows it.
 */
function distinctPrograms() {
  // These are the expected outputs that a bug fix has changed. README.md names each fix.
  const corrected = frozenFiles("corrected");
  const seen = new Set();
  return BASELINES.flatMap((version) => {
    const examples = frozenFiles(`baselines/${version}/examples`);
    return [...examples].flatMap(([file, program]) => {
      if (!PROGRAM.test(file)) return [];
      const out = file.replace(PROGRAM, ".out");
      const output = corrected.get(out) ?? examples.get(out);
      const key = keyOf(program, output);
      // Skip the programs that are still in the repository: `../packages/examples.mjs` runs them.
      if (seen.has(key) || key === keyOf(todays(file), todays(out))) return [];
      seen.add(key);
      const files = new Map([[`${version}-${file}`, program]]);
      if (output !== undefined) files.set(`${version}-${out}`, output);
      return [{ name: `${version}/${file}`, files }];
    });
  });
}

/** @param {string} file */
function todays(file) {
  const path = join(root, "examples", file);
  return existsSync(path) ? readFileSync(path) : undefined;
}

/**
 * @param {Buffer | undefined} program
 * @param {Buffer | undefined} output
 */
function keyOf(program, output) {
  return JSON.stringify([program?.toString().replaceAll(/^ *\/\/.*\n/gmu, ""), output?.toString()]);
}

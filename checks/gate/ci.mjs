/**
 * Runs the gate (the checks that every change must pass) in stages, and stops after the first stage
 * that fails. The log ends with the names of the failures and the totals: `N passed, N failed`.
 *
 * Use `npm run check` or `.ci/run` for the gate, and `npm run test:nightly` for all checks at full
 * size. Arguments select steps by name, as in `npm run test:nightly -- "slow tests" site`, and
 * `--list` prints the names. Outside CI, or with `--resume`, steps that have already passed on the
 * same working tree are skipped, unless an argument names them.
 *
 * This script and its imports use only Node's built-in modules, because the first steps install all
 * other dependencies.
 * @module
 */
import { randomInt } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { bootstrap, root } from "../../scripts/bootstrap.mjs";
import { PassedSteps } from "./passed-steps.mjs";
import { GATE, NIGHTLY } from "./plans.mjs";
import { conclude, print, runStages } from "./runner.mjs";

const { values, positionals: asked } = parseArgs({
  options: { nightly: { type: "boolean" }, list: { type: "boolean" }, resume: { type: "boolean" } },
  allowPositionals: true,
});
const stages = values.nightly ? NIGHTLY : GATE;
const all = stages.flatMap(({ steps }) => steps);
const names = all.map(({ name }) => name);
const run = asked.length === 0 ? runAll : runAsked;

if (values.list) print(names.join("\n"));
else conclude(await (values.nightly ? withSeed(run) : run()));

function runAll() {
  const resumes = values.resume || process.env["CI"] !== "true";
  const passed = resumes ? new PassedSteps(root, process.env) : undefined;
  // `pack` in packages.mjs caches its tarballs in this folder.
  shareFolder("GATE_PACKS");
  if (values.nightly) {
    // With this setting, `hasTurn` in gate.mjs selects only one group of the longest cases.
    process.env["HEARSAY_TURNS"] ||= "one";
  } else {
    // With this setting, vitest.config.ts omits the files of night-only.mjs.
    process.env["GATE_OMITS"] = "true";
  }
  return runStages(stages, passed);
}

function runAsked() {
  const unknown = asked.find((name) => !names.includes(name));
  if (unknown !== undefined) {
    throw new Error(`there is no step "${unknown}"; --list prints the names of the steps`);
  }
  bootstrap();
  const steps = all.filter(({ name }) => asked.includes(name));
  return runStages([{ name: "selected steps", steps, width: 1 }]);
}

/**
 * Creates a temporary folder that all steps share.
 * @param {string} variable The environment variable that receives the path of the folder.
 */
function shareFolder(variable) {
  const folder = (process.env[variable] = mkdtempSync(join(tmpdir(), "hearsay-ci-")));
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
}

/**
 * Picks a random seed for a nightly run, unless `HEARSAY_NIGHTLY` gives one, and prints the seed
 * before and after the run.
 * @param {typeof run} work
 */
async function withSeed(work) {
  const seed = (process.env["HEARSAY_NIGHTLY"] ||= String(randomInt(1, 1e9)));
  const again = `The seed of this run: HEARSAY_NIGHTLY=${seed}`;
  print(again);
  const outcome = await work();
  print(`\n${again}`);
  return outcome;
}

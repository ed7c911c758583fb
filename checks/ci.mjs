/**
 * Runs the gate, in stages, and stops after the first stage that fails. The log ends with the names of what failed, and the sum:
 * `N passed, N failed`. Run it: `npm run check` or `.ci/run` for the gate, `npm run test:nightly` for all in full.
 * Arguments select steps by name, as in `npm run test:nightly -- "slow tests" site`; `--list` prints the names.
 *
 * It and its imports use only Node's own modules, because the first steps install everything else.
 * @module
 */
import { randomInt } from "node:crypto";
import { parseArgs } from "node:util";
import { bootstrap } from "../scripts/bootstrap.mjs";
import { gateStages, nightlyStages } from "./plans.mjs";
import { conclude, lane, print, runStages } from "./runner.mjs";
import { GATE, NIGHTLY } from "./steps.mjs";

const { values, positionals: asked } = parseArgs({
  options: { nightly: { type: "boolean" }, list: { type: "boolean" } },
  allowPositionals: true,
});
const all = values.nightly ? NIGHTLY : GATE;
const names = all.map(({ name }) => name);

if (values.list) print(names.join("\n"));
else conclude(await (values.nightly ? withSeed(run) : run()));

function run() {
  if (asked.length === 0) return runStages(values.nightly ? nightlyStages() : gateStages());
  const unknown = asked.find((name) => !names.includes(name));
  if (unknown !== undefined) {
    throw new Error(`there is no step "${unknown}"; --list prints the names of the steps`);
  }
  bootstrap();
  const steps = all.filter(({ name }) => asked.includes(name));
  return runStages([{ name: "selected steps", run: () => lane(steps) }]);
}

/**
 * Draws the seed of a nightly run, unless one is given, and prints it before and after the run.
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

/**
 * The stages of the three levels of checks: `check:changed`, the gate and the nightly run.
 *
 * Real clusters and browsers have timeouts, so they must never wait for a CPU. Stages therefore run
 * one after the other, and no stage combines a real-time step with a CPU-bound step.
 * @module
 */
import { availableParallelism } from "node:os";
import * as steps from "./steps.mjs";

/** @typedef {import("./conclusion.mjs").Step} Step */
/** @typedef {import("./runner.mjs").Stage} Stage */

/** @type {(step: Step) => Stage} */
const alone = (step) => ({ name: step.name, steps: [step], width: 1 });

/** @type {(name: string, chosen: readonly Step[]) => Stage} */
const onAllCores = (name, chosen) => ({ name, steps: chosen, width: availableParallelism() });

/** Each step of the build is a stage, because all later steps need its output. */
const BUILD = steps.build.map(alone);

/**
 * @param {readonly string[]} slowTests The test files to run in addition to the quick tests.
 * @returns {Stage[]}
 */
export function changeStages(slowTests) {
  const slow = slowTests.length === 0 ? [] : [alone(steps.chosenTests(slowTests))];
  return [...BUILD, onAllCores("scans", steps.quickScans), alone(steps.quick), ...slow];
}

const CHECKS = [
  onAllCores("scans", [...steps.otherScans, ...steps.quickScans]),
  alone(steps.quick),
  alone(steps.slow),
  ...steps.realTime.map(alone),
  onAllCores("the manual", steps.manual),
];

/** @type {readonly Stage[]} */
export const GATE = [...BUILD, ...CHECKS];

/**
 * Only a failed build stops the nightly run, so that one failing seed does not hide another.
 * @type {readonly Stage[]}
 */
export const NIGHTLY = [...BUILD, ...[...CHECKS, ...steps.nightOnly.map(alone)].map(continuing)];

/** @type {(stage: Stage) => Stage} */
function continuing(stage) {
  return { ...stage, continuesOnFailure: true };
}

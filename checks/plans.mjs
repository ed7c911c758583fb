/**
 * The stages of the gate and of the nightly run, and which of their steps run at the same time.
 * @module
 */
import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { lane } from "./runner.mjs";
import * as steps from "./steps.mjs";

/** @typedef {import("./conclusion.mjs").Step} Step */
/** @typedef {import("./conclusion.mjs").Result} Result */
/** @typedef {import("./runner.mjs").Stage} Stage */
/** @typedef {(step: Step) => Step[]} Selection Keeps a step, narrows it to some tests, or drops it. */

/** @type {(...lanes: Promise<Result[]>[]) => Promise<Result[]>} */
const together = async (...lanes) => (await Promise.all(lanes)).flat();

/**
 * Lowers a step's priority. At a niceness of 10, a worker of vitest can starve before it has started.
 * @param {Step} step
 * @returns {Step}
 */
function yielding(step) {
  return { ...step, command: ["nice", "-n", "5", ...step.command] };
}

/**
 * Gives all later steps a temporary folder.
 * @param {string} variable The environment variable that names it.
 */
function shareFolder(variable) {
  const folder = (process.env[variable] = mkdtempSync(join(tmpdir(), "hearsay-ci-")));
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
}

/**
 * Each step of the build is a stage, because all later steps need its output.
 * @type {readonly Stage[]}
 */
const BUILD = steps.build.map((step) => ({ name: step.name, run: () => lane([step]) }));

/**
 *     build ── typecheck ── scans ── quick tests ── the rest
 * @param {Selection} [select]
 * @returns {Stage[]}
 */
export function gateStages(select = (step) => [step]) {
  return [
    ...BUILD,
    { name: "scans", run: () => onAllCores(steps.scans.flatMap(select)) },
    { name: "quick tests", run: () => lane(select(steps.quick)) },
    { name: "slow tests and checks", run: () => restOfGate(select) },
  ];
}

/** @param {readonly Step[]} chosen */
function onAllCores(chosen) {
  const queue = chosen.values();
  return together(...Array.from({ length: availableParallelism() }, () => lane(queue)));
}

/**
 * Real clusters and browsers have timeouts, so they must never wait for the processor. Only a few run at a time, and the steps that
 * only compute use the time that they leave.
 *
 *     ─┬─ installs and tarballs ─── busy tests in real time ─┬─ tests in real time
 *      │                                                     └─ clusters
 *      └─ at a low priority: slow tests
 * @param {Selection} select
 */
function restOfGate(select) {
  // For `pack` of packages.mjs. The build does not change from here on.
  shareFolder("GATE_PACKS");
  const waiting = async () => {
    const installs = [...steps.installs, ...steps.packs];
    const installed = await together(...installs.map((step) => lane(select(step))));
    // With this variable, Node needs three times as long to start. No later step asks a registry.
    delete process.env["NODE_EXTRA_CA_CERTS"];
    const computed = await lane(select(steps.busy));
    const clusters = steps.clusters.flatMap(select);
    const waited = await together(lane(select(steps.realTime)), lane(clusters));
    return [...installed, ...computed, ...waited];
  };
  return together(waiting(), lane(select(steps.slow).map(yielding)));
}

/**
 * Only a failed build stops the nightly run, so that one failing seed does not hide another.
 * @returns {Stage[]}
 */
export function nightlyStages() {
  return [...BUILD, { name: "tests and checks", run: restOfNight }];
}

/**
 * At night, the tests in real time have bounds on time, so nothing runs beside them.
 *
 *     quick tests ── tests in real time ── nightly tests ─┬─ installs, busy tests, clusters, other tools ────┬─ uncalled
 *                                                         └─ at a low priority: scans, tarballs, slow tests ─┘
 */
async function restOfNight() {
  // For `hasTurn` of gate.mjs.
  process.env["HEARSAY_TURNS"] ||= "one";
  shareFolder("HEARSAY_CALLS");
  shareFolder("GATE_PACKS");
  const timed = await lane([steps.quick, steps.realTime, steps.nightlyTests]);
  const others = await together(
    lane([...steps.installs, steps.busy, ...steps.clusters, ...steps.otherTools]),
    lane([...steps.scans, ...steps.packs, steps.slow].map(yielding)),
  );
  return [...timed, ...others, ...(await lane([steps.uncalled]))];
}

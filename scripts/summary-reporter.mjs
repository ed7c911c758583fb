/**
 * Prints `N passed, N failed` (and `, N skipped`) as the very last line of a test run, for people
 * who look at the end of a log and for the CI script that adds up such lines. Above that line it
 * lists the failed tests, and also the most expensive test files, so that someone notices when a
 * quick file becomes slow.
 *
 * A file that cannot be imported, a hook that throws and an uncaught error each count as one
 * failure, because a run whose tests did not execute must never look successful.
 * @module
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";

/**
 * @typedef {import("vitest/node").TestModule} TestModule
 * @typedef {{ passed: number, failed: number, skipped: number }} Tally
 * @typedef {{ file: string, cpuMs: number, wallMs: number }} Cost
 */

/**
 * This file has a row for each test file, with its CPU time and wall time in milliseconds, and its
 * path.
 */
const COSTS_FILE = fileURLToPath(new URL("../build/test-times.tsv", import.meta.url));

/** Files that take less time than this are not listed as slow. */
const SLOW_MS = 5000;
const MAX_LISTED = 5;
/**
 * The maximum number of failures that are named at the end of a log. Further failures are only
 * counted, because their details would scroll the first ones out of sight.
 */
export const MAX_NAMED_FAILURES = 20;

export default class SummaryReporter {
  /** @type {Tally | undefined} */
  #last;
  /** @type {string[]} */
  #expensive = [];
  /** @type {string[]} */
  #failures = [];

  onInit() {
    // Print on exit, because other reporters and vitest itself may still print after
    // `onTestRunEnd`. A run that never finished, after a crash or a signal, counts as failed.
    process.once("exit", () => {
      if (this.#expensive.length > 0) {
        process.stdout.write(`Most expensive test files:\n  ${this.#expensive.join("\n  ")}\n`);
      }
      for (const name of this.#failures.slice(0, MAX_NAMED_FAILURES)) {
        process.stdout.write(`FAILED  ${name}\n`);
      }
      process.stdout.write(`${line(this.#last ?? { passed: 0, failed: 1, skipped: 0 })}\n`);
    });
  }

  /**
   * @param {readonly TestModule[]} modules
   * @param {readonly unknown[]} unhandled
   */
  onTestRunEnd(modules, unhandled) {
    this.#last = tally(modules, unhandled);
    const all = costs(modules);
    record(all);
    this.#expensive = mostExpensive(all);
    this.#failures = failures(modules, unhandled);
  }
}

/**
 * @param {Tally} counts
 * @returns {string}
 */
export function line({ passed, failed, skipped }) {
  return `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ""}`;
}

/** @typedef {Pick<TestModule, "errors" | "children" | "relativeModuleId">} Tested */

/**
 * @param {readonly Tested[]} modules
 * @param {readonly unknown[]} unhandled
 * @returns {Tally}
 */
export function tally(modules, unhandled) {
  const counts = { passed: 0, failed: failures(modules, unhandled).length, skipped: 0 };
  for (const module of modules) {
    for (const test of module.children.allTests()) {
      const { state } = test.result();
      if (state === "passed" || state === "skipped") counts[state] += 1;
    }
  }
  return counts;
}

/**
 * Returns a one-line description of each failure.
 * @param {readonly Tested[]} modules
 * @param {readonly unknown[]} unhandled
 * @returns {string[]}
 */
export function failures(modules, unhandled) {
  const names = unhandled.map((error) => `an error that no test caught: ${firstLine(error)}`);
  for (const module of modules) {
    const file = module.relativeModuleId;
    for (const error of module.errors()) names.push(`${file}: ${firstLine(error)}`);
    for (const suite of module.children.allSuites()) {
      for (const error of suite.errors())
        names.push(`${file} > ${suite.fullName}: ${firstLine(error)}`);
    }
    for (const test of module.children.allTests()) {
      const { state, errors: [error] = [] } = test.result();
      const why = error === undefined ? "" : `: ${firstLine(error)}`;
      // A test that is still `pending` never finished.
      if (state === "pending") names.push(`${file} > ${test.fullName}: did not end`);
      if (state === "failed") names.push(`${file} > ${test.fullName}${why}`);
    }
  }
  return names;
}

/** @param {unknown} error An error as vitest reports it, or any other value. */
function firstLine(error) {
  const message =
    typeof error === "object" && error !== null && "message" in error ? error.message : error;
  return String(message).split("\n", 1)[0];
}

/**
 * The CPU time of each file in its worker, without child processes, and its wall time. The most
 * expensive file comes first.
 * @param {readonly Pick<TestModule, "relativeModuleId" | "diagnostic" | "meta">[]} modules
 * @returns {Cost[]}
 */
export function costs(modules) {
  return modules
    .map((module) => {
      const { collectDuration, duration } = module.diagnostic();
      const { cpuMs = 0 } = /** @type {{ cpuMs?: number }} */ (module.meta());
      return { file: module.relativeModuleId, cpuMs, wallMs: collectDuration + duration };
    })
    .toSorted((a, b) => b.cpuMs - a.cpuMs);
}

/**
 * @param {readonly Cost[]} all
 * @returns {string[]}
 */
export function mostExpensive(all) {
  const column = (/** @type {number} */ ms) => (ms / 1000).toFixed(1).padStart(6);
  return all
    .filter(({ cpuMs, wallMs }) => Math.max(cpuMs, wallMs) >= SLOW_MS)
    .slice(0, MAX_LISTED)
    .map(({ file, cpuMs, wallMs }) => `${column(wallMs)} s, CPU ${column(cpuMs)} s  ${file}`);
}

/**
 * Updates the rows of these files in `COSTS_FILE`, and keeps the rows of other files.
 * @param {readonly Cost[]} all
 */
function record(all) {
  const earlier = existsSync(COSTS_FILE) ? readFileSync(COSTS_FILE, "utf8").split("\n") : [];
  const rows = new Map(earlier.filter(Boolean).map((row) => [row.split("\t")[2], row]));
  for (const { file, cpuMs, wallMs } of all) {
    rows.set(file, [Math.round(cpuMs), Math.round(wallMs), file].join("\t"));
  }
  const sorted = [...rows.values()].toSorted((a, b) => parseInt(b, 10) - parseInt(a, 10));
  mkdirSync(dirname(COSTS_FILE), { recursive: true });
  writeFileSync(COSTS_FILE, `${sorted.join("\n")}\n`);
}

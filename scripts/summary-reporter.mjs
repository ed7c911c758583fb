/**
 * Prints `N passed, N failed` (and `, N skipped`) as the very last line of a test run, for people
 * who look at the end of a log and for the CI script that adds such lines up. Above it are the names of
 * the tests that failed, and the slowest test files, so that a quick file that has become slow is noticed.
 *
 * A file that cannot be imported, a hook that throws and an error nobody caught each count as one
 * failure: a run that lost its tests must never look green.
 * @module
 */

/**
 * @typedef {import("vitest/node").TestModule} TestModule
 * @typedef {{ passed: number, failed: number, skipped: number }} Tally
 */

/** Files that take less are not listed as slow. */
const SLOW_MS = 5000;
const MAX_LISTED = 5;
/** At the end of a log, where the details of more would push the first out of sight. */
export const MAX_NAMED_FAILURES = 20;

export default class SummaryReporter {
  /** @type {Tally | undefined} */
  #last;
  /** @type {string[]} */
  #slowest = [];
  /** @type {string[]} */
  #failures = [];

  onInit() {
    // Other reporters and vitest itself may still print after `onTestRunEnd`, but nothing prints
    // after exit. A run that never ended (a crash, a signal) has failed.
    process.once("exit", () => {
      if (this.#slowest.length > 0) {
        process.stdout.write(`Slowest test files:\n  ${this.#slowest.join("\n  ")}\n`);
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
    this.#slowest = slowest(modules);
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
 * A name for each failure.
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
      // `pending` is a test that never ended.
      if (state === "pending") names.push(`${file} > ${test.fullName}: did not end`);
      if (state === "failed") names.push(`${file} > ${test.fullName}${why}`);
    }
  }
  return names;
}

/** @param {unknown} error What vitest reports of one, or any other value. */
function firstLine(error) {
  const message =
    typeof error === "object" && error !== null && "message" in error ? error.message : error;
  return String(message).split("\n", 1)[0];
}

/**
 * The files that took longest, with the seconds that each took: imports, hooks and tests.
 * @param {readonly Pick<TestModule, "relativeModuleId" | "diagnostic">[]} modules
 * @returns {string[]}
 */
export function slowest(modules) {
  return modules
    .map((module) => {
      const { collectDuration, duration } = module.diagnostic();
      return { file: module.relativeModuleId, ms: collectDuration + duration };
    })
    .filter(({ ms }) => ms >= SLOW_MS)
    .toSorted((a, b) => b.ms - a.ms)
    .slice(0, MAX_LISTED)
    .map(({ file, ms }) => `${(ms / 1000).toFixed(1).padStart(6)} s  ${file}`);
}

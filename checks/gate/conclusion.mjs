/**
 * Builds the summary at the end of the CI log, which is all that many readers see: the result of
 * each step, the measurements, the names of the failures, and the totals. In the totals, `passed`
 * counts only tests, whereas `failed` counts every failure of a test, a scan or a tool.
 * @module
 */
import { MAX_NAMED_FAILURES } from "../../scripts/summary-reporter.mjs";

/**
 * @typedef {{
 *   name: string,
 *   command: readonly string[],
 *   counts: boolean,
 *   needsPassed?: boolean,
 *   prepares?: boolean,
 *   hasOwnNetwork?: boolean,
 * }} Step
 *   `counts` is true if the step's output ends with a line `N passed, N failed` or
 *   `N files scanned, N failed`. Otherwise only its exit status is known.
 *   `needsPassed` is true if `0 passed` is a failure, because the test run found no tests.
 *   `prepares` is true if later steps need the files that the step writes, so it is never skipped.
 *   `hasOwnNetwork` is true if the step runs in its own network namespace, from which it cannot
 *   reach a registry.
 * @typedef {{ passed: number, failed: number, scanned?: number }} Tally
 * @typedef {{
 *   step: Step, code: number | null, output: string, seconds: number, cpuSeconds: number,
 *   isRecalled?: boolean
 * }} Result
 *   `isRecalled` is true if the step was skipped because it has already passed on the same tree.
 */

/** If a failed step prints no `FAILED` line, the summary shows this many of its last lines. */
const LAST_LINES = 5;
const MAX_WIDTH = 300;

/**
 * Counts the passed tests and the failures of a step. Missing output must never look like success,
 * so a step also fails if it should print counts and does not, if it exits with an error but
 * reports no failure, or if it should run tests and ran none.
 * @param {Pick<Result, "step" | "code" | "output">} result
 * @returns {Tally}
 */
export function tally({ step: { counts, needsPassed = false }, code, output }) {
  if (!counts) return { passed: 0, failed: code === 0 ? 0 : 1 };
  const counted = lastCounts(output);
  if (counted === null) return { passed: 0, failed: 1 };
  const silent = counted.failed === 0 && (code !== 0 || (needsPassed && counted.passed === 0));
  return silent ? { ...counted, failed: 1 } : counted;
}

/**
 * @param {string} output
 * @returns {Tally | null}
 */
function lastCounts(output) {
  const line =
    /^(?:[a-z ]+: )?(?:(?<passed>\d+) passed|(?<scanned>\d+) files scanned), (?<failed>\d+) failed(?:, \d+ skipped)?$/gmu;
  const counts = [...plain(output).matchAll(line)].at(-1)?.groups;
  if (counts === undefined) return null;
  const { passed = 0, failed, scanned } = counts;
  const tests = { passed: Number(passed), failed: Number(failed) };
  return scanned === undefined ? tests : { ...tests, scanned: Number(scanned) };
}

/**
 * Removes colour codes, which appear even without a terminal when FORCE_COLOR is set.
 * @param {string} output
 */
function plain(output) {
  // oxlint-disable-next-line no-control-regex
  return output.replaceAll(/\u001b\[[0-9;]*m/gu, "");
}

/**
 * Adds up the CPU seconds in the output of the shell's `times` command.
 * @param {string} times
 * @returns {number}
 */
export function cpuSecondsOf(times) {
  let total = 0;
  for (const [, minutes, seconds = ""] of times.matchAll(/(\d+)m([\d.,]+)s/gu)) {
    total += 60 * Number(minutes) + Number(seconds.replace(",", "."));
  }
  return total;
}

const column = (/** @type {number} */ seconds) => `${Math.round(seconds)} s`.padStart(5);

/**
 * The lines at the end of the log.
 * @param {readonly Result[]} results
 * @returns {string[]}
 */
export function conclusion(results) {
  const tallies = results.map(tally);
  const steps = results.map(({ step, seconds, cpuSeconds, isRecalled }, index) => {
    const { passed = 0, failed = 0, scanned } = tallies[index] ?? {};
    const verdict = failed === 0 ? "ok    " : "FAILED";
    const time = isRecalled ? "  an earlier run" : `${column(seconds)}, CPU ${column(cpuSeconds)}`;
    const count = scanned === undefined ? `${passed} passed` : `${scanned} files scanned`;
    return `${verdict} ${time}  ${step.name}${step.counts ? `: ${count}, ${failed} failed` : ""}`;
  });
  const figures = results.flatMap(
    ({ output }) => plain(output).match(/(?<=^FIGURE  ).+$/gmu) ?? [],
  );
  const report = [...steps, ...figures];
  const { passed, failed } = sum(tallies);
  const last = `${passed} passed, ${failed} failed`;
  return failed === 0 ? [...report, last] : [...report, "", ...named(results, tallies), last];
}

/**
 * Lists the names of the failures. They are picked round-robin from the steps, so that a step with
 * many failures does not hide the failures of another step.
 * @param {readonly Result[]} results
 * @param {readonly Tally[]} tallies
 * @returns {string[]}
 */
function named(results, tallies) {
  const failures = results.flatMap(({ step: { name }, output }, index) => {
    if (tallies[index]?.failed === 0) return [];
    return failuresIn(output).map((text, turn) => ({
      index,
      turn,
      line: `${name}: ${text}`,
    }));
  });
  const chosen = new Set(failures.toSorted((a, b) => a.turn - b.turn).slice(0, MAX_NAMED_FAILURES));
  const lines = failures.filter((one) => chosen.has(one)).map(({ line }) => line);
  const hidden = tallies.map(({ failed }, index) => {
    return Math.max(0, failed - [...chosen].filter((one) => one.index === index).length);
  });
  const more = hidden.reduce((total, one) => total + one, 0);
  return more === 0 ? lines : [...lines, `and ${more} more`];
}

/**
 * @param {readonly Tally[]} tallies
 * @returns {Tally}
 */
export function sum(tallies) {
  const total = { passed: 0, failed: 0 };
  for (const { passed, failed } of tallies) {
    total.passed += passed;
    total.failed += failed;
  }
  return total;
}

/**
 * Returns the lines that a step has marked with `FAILED`, or its last lines if there are none.
 * @param {string} output
 * @returns {string[]}
 */
function failuresIn(output) {
  const text = plain(output);
  const marked = Array.from(text.matchAll(/^FAILED +(?<what>.+)$/gmu), ({ groups }) => {
    return groups?.["what"] ?? "";
  });
  const last = text.split("\n").filter((line) => line.trim() !== "");
  const lines = marked.length > 0 ? marked : last.slice(-LAST_LINES);
  return lines.map((line) => line.trimEnd().slice(0, MAX_WIDTH));
}

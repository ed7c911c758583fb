/**
 * What every check prints: a line `FAILED  …` for each claim that does not hold, then `name: N passed, N failed`.
 * A scan of files ends with `name: N files scanned, N failed` instead.
 * @module
 */
import { realpathSync } from "node:fs";
import { fileURLToPath } from "node:url";

/** @typedef {import("../rules/sources.mjs").Finding} Finding */

/**
 * Whether a module is the program that was started, and not imported by its test.
 * @param {string} url
 */
export function runsAs(url) {
  const started = process.argv[1];
  return started !== undefined && realpathSync(started) === fileURLToPath(url);
}

/**
 * Ends a scan of files. Each finding is a failure. A file without a finding is not a test that has passed.
 * @param {string} name
 * @param {number} files
 * @param {readonly Finding[]} findings
 * @param {string} [folder] What the findings' paths are relative to.
 */
export function reportFindings(name, files, findings, folder) {
  for (const { file, line, rule, message } of findings) {
    const place = `${folder ? `${folder}/` : ""}${file}:${line}`;
    process.stdout.write(`FAILED  ${place}  ${rule}  ${message}\n`);
  }
  conclude(name, `${files} files scanned`, findings.length);
}

/**
 * Prints a measurement that has no limit. The gate repeats it near the end of its log.
 * @param {string} what
 * @param {string} value
 */
export function reportFigure(what, value) {
  process.stdout.write(`FIGURE  ${what}: ${value}\n`);
}

/**
 * Collects the assertions of a check. A failed one is printed at once, and the others still run.
 */
export class Assertions {
  #passed = 0;
  #failed = 0;

  /**
   * @param {boolean} holds
   * @param {string} claim
   * @param {string} [detail] What was seen, shown when the claim does not hold.
   */
  that(holds, claim, detail = "") {
    if (holds) {
      this.#passed += 1;
      return;
    }
    this.#failed += 1;
    process.stdout.write(`FAILED  ${claim}${detail && `\n${indent(detail)}`}\n`);
  }

  /** @param {string} name */
  conclude(name) {
    conclude(name, `${this.#passed} passed`, this.#failed);
  }
}

/**
 * @param {string} text
 * @returns {string}
 */
function indent(text) {
  return text.trim().replaceAll(/^/gmu, "        ");
}

/**
 * @param {string} name
 * @param {string} count
 * @param {number} failed
 */
function conclude(name, count, failed) {
  process.stdout.write(`${name}: ${count}, ${failed} failed\n`);
  if (failed > 0) process.exitCode = 1;
}

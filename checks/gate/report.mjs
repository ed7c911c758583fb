/**
 * The output format of all checks: a line `FAILED  …` for each failed assertion, and then
 * `name: N passed, N failed`. A scan of files ends with `name: N files scanned, N failed` instead.
 * @module
 */

/** @typedef {import("../rules/sources.mjs").Finding} Finding */

/**
 * Prints the result of a scan of files. Each finding counts as a failure, but a file without
 * findings does not count as a passed test.
 * @param {string} name
 * @param {number} files
 * @param {readonly Finding[]} findings
 * @param {string} [folder] The folder that the paths of the findings are relative to.
 */
export function reportFindings(name, files, findings, folder) {
  for (const { file, line, rule, message } of findings) {
    const place = `${folder ? `${folder}/` : ""}${file}:${line}`;
    process.stdout.write(`FAILED  ${place}  ${rule}  ${message}\n`);
  }
  conclude(name, `${files} files scanned`, findings.length);
}

/**
 * Prints a measurement that is not checked against a limit. The gate repeats it near the end of its
 * log.
 * @param {string} what
 * @param {string} value
 */
export function reportFigure(what, value) {
  process.stdout.write(`FIGURE  ${what}: ${value}\n`);
}

/** Collects the assertions of a check. A failure is printed at once, and the check continues. */
export class Assertions {
  #passed = 0;
  #failed = 0;

  /**
   * @param {boolean} holds
   * @param {string} claim
   * @param {string} [detail] The observed result, which is printed if the assertion fails.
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

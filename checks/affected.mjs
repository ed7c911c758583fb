/**
 * Selects the steps of the gate, and the tests in them, that a change can affect. In doubt, it
 * selects more.
 * @module
 */
import { inputFinder, kindOf } from "./test-inputs.mjs";

/** @typedef {{ file: string, project: string }} TestFile */

/** Files that decide how everything is installed, built or tested. */
const AFFECTS_ALL =
  /^(?:scripts\/|\.ci\/|\.npmrc$|vitest\.config\.ts$)|(?:^|\/)(?:package(?:-lock)?|tsconfig[^/]*)\.json$/u;

/**
 * All paths are relative to the root, with "/".
 * @param {readonly string[]} changed The files that were added, modified or deleted.
 * @param {readonly TestFile[]} tests All test files of the gate.
 * @param {(file: string) => string | undefined} read Returns `undefined` for a missing file.
 * @returns {import("./plans.mjs").Selection}
 */
export function affectedBy(changed, tests, read) {
  if (changed.some((file) => AFFECTS_ALL.test(file))) return (step) => [step];
  const inputsOf = inputFinder(read);
  const isAffected = (/** @type {TestFile} */ test) => {
    // These tests are quick, and their helpers scan the whole repository.
    if (test.project === "checks") return changed.length > 0;
    const { files, kinds } = inputsOf(test.file);
    return changed.some((file) => files.has(file) || kinds.has(kindOf(file)));
  };
  return (step) => {
    const { projects, ignores = [] } = step;
    if (projects === undefined) {
      return changed.every((file) => ignores.includes(kindOf(file))) ? [] : [step];
    }
    const all = tests.filter(({ project }) => projects.includes(project));
    const files = all.filter(isAffected).map(({ file }) => file);
    if (files.length === 0) return [];
    if (files.length === all.length) return [step];
    const command = ["npm", "test", "--", ...projects.map((one) => `--project=${one}`), ...files];
    // The selected files may have only tests that the gate skips.
    return [{ ...step, command, needsPassed: false }];
  };
}

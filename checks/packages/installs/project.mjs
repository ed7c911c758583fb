/**
 * A user's project: a folder outside this repository, with packages that npm installs from the
 * registry or from a tarball.
 * @module
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, run } from "../../gate/programs.mjs";

/**
 * @typedef {import("../../gate/programs.mjs").Outcome} Outcome
 * @typedef {import("../packages.mjs").Packed} Packed
 * @typedef {import("../../gate/report.mjs").Assertions} Assertions
 * @typedef {{ folder: string, library: Packed, agent: Packed }} Job
 *   `folder` is an empty folder for this job. `library` and `agent` are the results of `npm pack`.
 */

const minutes = 60_000;

export class Project {
  /** The environment of the programs that run in this project. */
  env = process.env;
  #assertions;

  /**
   * @param {string} folder
   * @param {Assertions} assertions
   * @param {object} [manifest] Additional fields for the project's package.json.
   */
  constructor(folder, assertions, manifest = {}) {
    this.folder = folder;
    this.#assertions = assertions;
    this.write("package.json", JSON.stringify({ name: "project", private: true, ...manifest }));
  }

  /**
   * @param {string} file
   * @param {string} text
   */
  write(file, text) {
    const path = join(this.folder, file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }

  /**
   * Runs a program, and asserts that it exits with status 0 and prints the expected output.
   * @param {string} claim
   * @param {readonly string[]} line The program and its arguments. A name without a folder is
   * looked up in `PATH`.
   * @param {RegExp} [said] A pattern that the standard output must match.
   * @returns {Promise<boolean>} Whether the assertion passed.
   */
  async runs(claim, line, said = /(?:)/u) {
    const outcome = await this.run(line);
    const holds = outcome.code === 0 && said.test(outcome.stdout);
    this.#assertions.that(holds, claim, describe(outcome));
    return holds;
  }

  /**
   * @param {readonly string[]} line
   * @returns {Promise<Outcome>}
   */
  run([program = "", ...args]) {
    return run(program, args, { cwd: this.folder, env: this.env, timeoutMs: 10 * minutes });
  }

  /**
   * Installs packages with npm.
   * @param {readonly string[]} packages
   */
  install(packages) {
    const flags = ["--no-audit", "--no-fund", "--prefer-offline"];
    return this.runs(`npm installs ${packages.join(", ")}`, [
      "npm",
      "install",
      ...flags,
      ...packages,
    ]);
  }

  /**
   * Returns the command line that runs a script of an installed package with Node, without a shell.
   * @param {string} file The path of the script inside `node_modules`.
   * @param {...string} args
   */
  tool(file, ...args) {
    return [process.execPath, join(this.folder, "node_modules", file), ...args];
  }
}

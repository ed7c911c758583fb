/**
 * A user's project: a folder outside this repository, with packages that npm installs from the registry or from a tarball.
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
 *   `folder` is empty and belongs to the job; the others are what `npm pack` makes.
 */

const minutes = 60_000;

export class Project {
  /** The environment of the programs that it runs. */
  env = process.env;
  #assertions;

  /**
   * @param {string} folder
   * @param {Assertions} assertions
   * @param {object} [manifest] More for its package.json.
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
   * Runs a program that must end well, and perhaps say something.
   * @param {string} claim
   * @param {readonly string[]} line The program and its arguments. A name without a folder is a command of the project.
   * @param {RegExp} [said] What its output must match.
   * @returns {Promise<boolean>} Whether it did.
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
   * Installs packages by npm.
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
   * The program behind a command of an installed package, to be started by Node without a shell.
   * @param {string} file Its path in `node_modules`.
   * @param {...string} args
   */
  tool(file, ...args) {
    return [process.execPath, join(this.folder, "node_modules", file), ...args];
  }
}

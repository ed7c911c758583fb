/**
 * Remembers the steps that have passed on the working tree, so that a second run on the same tree
 * repeats only the steps that failed or were not reached.
 * @module
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from "node:fs";
import { rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { treeFiles } from "./changed-files.mjs";
import { tally } from "./conclusion.mjs";

/** @typedef {import("./conclusion.mjs").Step} Step */
/** @typedef {import("./conclusion.mjs").Result} Result */

/** Matches the environment variables that change what a step checks. */
const SETTING = /^(?:CI$|NODE_OPTIONS$|HEARSAY_)/u;

export class PassedSteps {
  #repository;
  #tree;
  #folder;
  #settings;

  /**
   * Deletes the results that were recorded for other states of the working tree.
   * @param {string} repository
   * @param {NodeJS.ProcessEnv} env
   */
  constructor(repository, env) {
    const records = join(repository, "build", "passed-steps");
    const variables = Object.keys(env).filter((name) => SETTING.test(name));
    this.#repository = repository;
    this.#tree = hashTree(repository);
    this.#folder = join(records, this.#tree);
    this.#settings = [process.version, variables.toSorted().map((name) => [name, env[name]])];
    for (const tree of existsSync(records) ? readdirSync(records) : []) {
      if (tree !== this.#tree) rmSync(join(records, tree), { recursive: true });
    }
  }

  /**
   * @param {Step} step
   * @returns {Result | undefined}
   */
  recall(step) {
    const file = this.#fileOf(step);
    if (!existsSync(file)) return undefined;
    const output = readFileSync(file, "utf8");
    return { step, code: 0, output, seconds: 0, cpuSeconds: 0, isRecalled: true };
  }

  /** @param {Result} result */
  record(result) {
    if (result.step.prepares || tally(result).failed > 0) return;
    // If a file was edited during the run, it is unknown which state of the tree has passed.
    if (hashTree(this.#repository) !== this.#tree) return;
    const file = this.#fileOf(result.step);
    mkdirSync(this.#folder, { recursive: true });
    writeFileSync(`${file}.draft`, result.output);
    renameSync(`${file}.draft`, file);
  }

  /** @param {Step} step */
  #fileOf({ command }) {
    const key = createHash("sha256").update(JSON.stringify([command, this.#settings]));
    return join(this.#folder, key.digest("hex"));
  }
}

/**
 * Hashes the names, modes and contents of all files that git does not ignore.
 * @param {string} repository
 * @returns {string}
 */
function hashTree(repository) {
  const hash = createHash("sha256");
  for (const file of treeFiles(repository)) {
    const path = join(repository, file);
    const stats = statSync(path, { throwIfNoEntry: false });
    if (!stats?.isFile()) continue;
    hash.update(`${file}\0${stats.mode}\0${stats.size}\0`).update(readFileSync(path));
  }
  return hash.digest("hex");
}

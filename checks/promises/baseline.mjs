/**
 * A baseline is a record of what one version offered to its users, stored as data in `baselines/`.
 * This module lists those versions, and installs the packages of the previous release and of the
 * working tree.
 * @module
 */
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync } from "node:fs";
import { symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { manifestOf, pack, place, publishedFolders } from "../packages/packages.mjs";
import { describe, run } from "../gate/programs.mjs";
import { root } from "../rules/sources.mjs";

/**
 * @typedef {import("../gate/report.mjs").Assertions} Assertions
 * @typedef {import("../packages/packages.mjs").Manifest} Manifest
 * @typedef {{ folder: string, manifests: readonly Manifest[] }} Project
 *   A folder with packages installed in it.
 * @typedef {{ name: string, old: Project, today: Project, work: string }} Comparison
 *   `name` is the version of the previous release, and `old` has its packages installed. `today`
 *   has the packages of the working tree. `work` is an empty folder for the running part of the
 *   check. It is inside `today`, so that programs in it import the current packages.
 */

export const baselinesFolder = join(dirname(fileURLToPath(import.meta.url)), "baselines");

/** The folder with the tarballs of the previous release. No code of older versions is kept. */
export const packagesFolder = join(baselinesFolder, "packages");

/**
 * The versions with which the current packages must stay compatible, from oldest to newest.
 * README.md lists their commits.
 * @type {readonly string[]}
 */
export const BASELINES = readJson(baselinesFolder, "versions.json");

/** The previous release, which is the only version from which a rolling upgrade is supported. */
export const PREVIOUS = /** @type {string} */ (BASELINES.at(-1));

const FRAMEWORKS = [
  "express-session",
  "moleculer",
  "node-cron",
  "socket.io",
  "socket.io-adapter",
  "y-protocols",
  "yjs",
];

/**
 * Installs the packages of the previous release.
 * @param {string} folder
 * @param {string} [packages] A folder of tarballs to install instead.
 * @returns {Promise<Project>}
 */
export async function installOld(folder, packages = packagesFolder) {
  const tarballs = readdirSync(packages).filter((file) => file.endsWith(".tgz"));
  return install(
    tarballs.map((file) => join(packages, file)),
    folder,
  );
}

/**
 * Packs every published package of the workspace and installs them all.
 * @param {string} folder
 * @param {Assertions} assertions
 * @returns {Promise<Project>}
 */
export async function installToday(folder, assertions) {
  mkdirSync(folder, { recursive: true });
  const packed = await Promise.all(
    publishedFolders().map((workspace) => pack(workspace, folder, assertions)),
  );
  return install(
    packed.flatMap((entry) => (entry === null ? [] : [entry.tarball])),
    folder,
  );
}

/**
 * @param {readonly string[]} tarballs
 * @param {string} folder
 * @returns {Promise<Project>}
 */
async function install(tarballs, folder) {
  mkdirSync(folder, { recursive: true });
  const manifests = await Promise.all(tarballs.map((tarball) => place(tarball, folder)));
  addFrameworks(folder);
  return { folder, manifests };
}

/**
 * Adds the frameworks that the adapters need to a project, as links to the copies that this
 * repository has installed.
 * @param {string} folder
 */
function addFrameworks(folder) {
  for (const name of FRAMEWORKS) {
    const installed = [join(root, "packages", "adapters"), root]
      .map((workspace) => join(workspace, "node_modules", name))
      .find((path) => existsSync(path));
    if (installed === undefined) throw new Error(`${name} is not installed`);
    symlinkSync(installed, join(folder, "node_modules", name), "junction");
  }
  // The repository does not install Next.js. An empty module is enough to import its adapter.
  const next = join(folder, "node_modules", "next", "dist", "server", "lib", "cache-handlers");
  mkdirSync(next, { recursive: true });
  writeFileSync(join(next, "default.js"), "");
  // Stub rate-limiter-flexible too. Its adapter extends the base class of the library's limiters.
  const limiter = join(folder, "node_modules", "rate-limiter-flexible");
  mkdirSync(limiter);
  writeFileSync(join(limiter, "package.json"), '{ "version": "5.0.5" }');
  writeFileSync(join(limiter, "index.js"), "exports.RateLimiterRedis = class extends class {} {};");
}

/**
 * Returns the script behind a project's `hearsay` command, to be run as `node FILE ...`.
 * @param {Project} project
 */
export function commandOf({ folder }) {
  const agent = join(folder, "node_modules", "@hearsay", "agent");
  const file = manifestOf(agent).bin?.["hearsay"];
  if (file === undefined) throw new Error("@hearsay/agent has no command hearsay");
  return join(agent, file);
}

const programs = fileURLToPath(new URL("programs", import.meta.url));

/**
 * Copies the programs of this check into a folder of a project, so that they import that project's
 * packages.
 * @param {string} folder
 */
export function copyPrograms(folder) {
  cpSync(programs, join(folder, "programs"), { recursive: true });
}

/**
 * Runs one of the programs that `copyPrograms` has copied.
 * @param {string} folder
 * @param {string} file
 * @param {readonly string[]} args
 * @returns {Promise<any>} The JSON that it prints.
 */
export async function runProgram(folder, file, args) {
  const line = [join("programs", file), ...args];
  const outcome = await run(process.execPath, line, { cwd: folder, timeoutMs: 300_000 });
  if (outcome.code !== 0) throw new Error(`${file}: ${describe(outcome)}`);
  return JSON.parse(outcome.stdout);
}

/**
 * @param {string} folder
 * @param {string} file
 * @returns {any}
 */
export function readJson(folder, file) {
  return JSON.parse(readFileSync(join(folder, file), "utf8"));
}

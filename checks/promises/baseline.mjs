/**
 * The baseline is what the previous release offered to its users, stored in `baseline/`. This module
 * installs the packages of that release and of the working tree, and runs programs with them.
 * @module
 */
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync } from "node:fs";
import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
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

export const baselineFolder = fileURLToPath(new URL("baseline", import.meta.url));

/** The folder with the tarballs of the previous release. */
export const packagesFolder = join(baselineFolder, "packages");

/**
 * The previous release, which is the only version from which a rolling upgrade is supported.
 * @type {string}
 */
export const PREVIOUS = readJson(baselineFolder, "release.json").version;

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
  return JSON.parse(await must(process.execPath, [join("programs", file), ...args], folder));
}

/**
 * Runs a program that must succeed.
 * @param {string} command
 * @param {readonly string[]} args
 * @param {string} cwd
 * @returns {Promise<string>} The standard output of the program.
 */
export async function must(command, args, cwd) {
  const outcome = await run(command, args, { cwd, timeoutMs: 300_000 });
  if (outcome.code !== 0) throw new Error(`${command} ${args.join(" ")}: ${describe(outcome)}`);
  return outcome.stdout.trim();
}

/**
 * @param {string} folder
 * @param {string} file
 * @returns {any}
 */
export function readJson(folder, file) {
  return JSON.parse(readFileSync(join(folder, file), "utf8"));
}

/**
 * A baseline is what one version offered its users, kept as data in `baselines/<version>/`.
 * @module
 */
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync } from "node:fs";
import { symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { manifestOf, pack, place, publishedFolders } from "../packages.mjs";
import { describe, run } from "../programs.mjs";
import { root } from "../sources.mjs";

/**
 * @typedef {import("../report.mjs").Assertions} Assertions
 * @typedef {import("../packages.mjs").Manifest} Manifest
 * @typedef {{ folder: string, manifests: readonly Manifest[] }} Project A folder with packages installed in it.
 * @typedef {{ name: string, folder: string, old: Project, today: Project, work: string, later: Map<string, Project> }} Comparison
 *   `name` is the baseline's version and `folder` has its data; `old` has its packages installed, `today` those of the working
 *   tree; `work` is an empty folder in `today` for the part that runs, whose programs import today's packages; `later` has
 *   the baselines after this one, by name.
 */

export const baselinesFolder = join(dirname(fileURLToPath(import.meta.url)), "baselines");

/** The versions that today's packages are held to, the oldest first. README.md has their commits. */
export const BASELINES = ["0.1", "0.2", "0.3", "0.4", "0.4.1", "0.5", "0.6"];

/** The oldest version from which a cluster upgrades node by node. Today's nodes fail safe beside earlier versions. */
export const PREVIOUS = "0.6";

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
 * Installs the packages that a baseline keeps.
 * @param {string} baseline Its folder.
 * @param {string} folder
 * @returns {Promise<Project>}
 */
export async function installOld(baseline, folder) {
  const tarballs = readdirSync(baseline).filter((file) => file.endsWith(".tgz"));
  return install(
    tarballs.map((file) => join(baseline, file)),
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
 * Gives a project the frameworks that users of adapters have. They are those of this repository.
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
  // The repository has no Next.js. An empty module lets its adapter be imported.
  const next = join(folder, "node_modules", "next", "dist", "server", "lib", "cache-handlers");
  mkdirSync(next, { recursive: true });
  writeFileSync(join(next, "default.js"), "");
  // The same for rate-limiter-flexible, whose adapter extends the base class of its limiters.
  const limiter = join(folder, "node_modules", "rate-limiter-flexible");
  mkdirSync(limiter);
  writeFileSync(join(limiter, "package.json"), '{ "version": "5.0.5" }');
  writeFileSync(join(limiter, "index.js"), "exports.RateLimiterRedis = class extends class {} {};");
}

/**
 * Whether a baseline has a module, such as `hearsay/requests`.
 * @param {Pick<Comparison, "folder">} comparison
 * @param {string} specifier
 */
export function offers({ folder }, specifier) {
  return specifier in readJson(folder, "exports.json");
}

/**
 * Whether a later baseline has the same files, apart from lines of comments, so that they need not be checked twice.
 * @param {Pick<Comparison, "folder" | "later">} comparison
 * @param {readonly string[]} paths In the folder of a baseline. A file may be missing in both.
 * @param {readonly string[]} [others] More folders whose files are checked.
 * @param {(text: string) => string} [checked] The part of a file that the check depends on.
 */
export function isRepeated({ folder, later }, paths, others = [], checked = withoutComments) {
  const read = (/** @type {string} */ file) =>
    existsSync(file) && checked(readFileSync(file, "utf8"));
  return [...Array.from(later.keys(), (name) => join(baselinesFolder, name)), ...others].some(
    (other) => paths.every((path) => read(join(folder, path)) === read(join(other, path))),
  );
}

/** @param {string} program */
function withoutComments(program) {
  return program.replaceAll(/^ *\/\/.*\n/gmu, "");
}

/**
 * The file behind the command `hearsay` of a project, for `node FILE ...`.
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
 * Copies the programs of this check into a folder of a project, so that they import its packages.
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

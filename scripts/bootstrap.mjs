/**
 * Prepares a clone: checks the version of Node, installs the dependencies from the lock file, and
 * builds. It prints one line for each step, and nothing if everything is up to date.
 *
 * It runs before anything is installed, and must be able to tell users that their Node is too old.
 * It therefore uses only Node's built-in modules, and only syntax that old versions of Node
 * understand.
 * @module
 */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { discardStaleBuildInfo } from "./build-info.mjs";

export const root = dirname(dirname(fileURLToPath(import.meta.url)));
export const compiler = join(root, "node_modules", "typescript", "bin", "tsc");

const MINIMUM_NODE = 26;

/**
 * The workspaces whose dependencies the build needs. The other workspaces only add test tools and
 * frameworks.
 */
const BUILD_WORKSPACES = ["hearsay", "simulator", "terminal", "lab", "agent", "pages"].map(
  (name) => `packages/${name}`,
);

/**
 * @typedef {"build" | "development"} Purpose
 *   `build` is enough to run and pack hearsay. `development` also installs the test tools and
 *   checks types.
 */

/**
 * Installs and builds whatever is out of date. Exits the process if a step fails.
 * @param {Purpose} [purpose]
 * @param {readonly string[]} [parts] The arguments for `bundle.mjs`. By default, all parts are
 * bundled.
 */
export function bootstrap(purpose = "development", parts = []) {
  install(purpose);
  build(purpose, parts);
}

/** @param {Purpose} [purpose] */
export function install(purpose = "development") {
  requireNode(process.versions.node);
  installDependencies(purpose);
  discardStaleBuildInfo(root);
}

/** @param {string} version */
function requireNode(version) {
  if (isSupported(version)) return;
  fail(
    `hearsay needs Node ${MINIMUM_NODE} or newer and this is Node ${version}. ` +
      "Install a current release from https://nodejs.org and try again.",
  );
}

/**
 * @param {string} version
 * @returns {boolean}
 */
export function isSupported(version) {
  return Number.parseInt(version, 10) >= MINIMUM_NODE;
}

/** @param {Purpose} purpose */
function installDependencies(purpose) {
  if (isInstalled(purpose)) return;
  say(`Installing ${purpose === "build" ? "the build tools" : "all dependencies"} (npm ci) ...`);
  // `--include=dev` is needed because npm would otherwise skip the compiler when
  // NODE_ENV=production. `--ignore-scripts` keeps `prepare` from building, because the caller
  // builds next.
  const flags = [
    "--include=dev",
    "--ignore-scripts",
    "--no-audit",
    "--no-fund",
    "--loglevel=error",
  ];
  if (purpose === "build") {
    flags.push("--include-workspace-root", ...BUILD_WORKSPACES.map((one) => `--workspace=${one}`));
  }
  npm(
    ["ci", ...flags],
    "npm ci failed, so the dependencies are not installed. The usual reasons are no network " +
      "or a package-lock.json that does not match package.json.",
  );
}

/**
 * @param {Purpose} purpose
 * @returns {boolean}
 */
function isInstalled(purpose) {
  // npm writes this file last, after every kind of installation.
  const stamp = join(root, "node_modules", ".package-lock.json");
  if (!existsSync(stamp)) return false;
  const lock = readLock(join(root, "package-lock.json"));
  const wanted = purpose === "build" ? neededBy(["", ...BUILD_WORKSPACES], lock) : lock;
  return satisfies(readLock(stamp), wanted);
}

/**
 * @typedef {{
 *   version?: string, integrity?: string, optional?: boolean, devOptional?: boolean,
 *   dependencies?: Record<string, string>, devDependencies?: Record<string, string>,
 * }} Locked
 * @typedef {Record<string, Locked>} Lock The packages, keyed by their installation path.
 */

/**
 * @param {string} path
 * @returns {Lock}
 */
function readLock(path) {
  return JSON.parse(readFileSync(path, "utf8")).packages || {};
}

/**
 * The part of a lock file that some workspaces need: the workspaces and their transitive
 * dependencies.
 * @param {readonly string[]} workspaces
 * @param {Lock} lock
 * @returns {Lock}
 */
export function neededBy(workspaces, lock) {
  const paths = new Set(workspaces);
  // The set grows during the iteration.
  for (const path of paths) {
    const { dependencies, devDependencies } = lock[path] || {};
    for (const name of Object.keys({ ...dependencies, ...devDependencies })) {
      let folder = path;
      const candidate = () => posix.join(folder, "node_modules", name);
      while (!(candidate() in lock) && folder !== ".") folder = posix.dirname(folder);
      paths.add(candidate());
    }
  }
  return Object.fromEntries(Object.entries(lock).filter(([path]) => paths.has(path)));
}

/**
 * Whether the installed packages match the lock file. It compares contents instead of modification
 * times, because a checkout changes those times.
 * @param {Lock} installed
 * @param {Lock} wanted
 * @returns {boolean}
 */
export function satisfies(installed, wanted) {
  return Object.entries(wanted).every(([path, { version, integrity, optional, devOptional }]) => {
    // The root package is never installed, and optional packages are often for another platform.
    if (path === "" || optional || devOptional) return true;
    const found = installed[path];
    return found !== undefined && found.version === version && found.integrity === integrity;
  });
}

/**
 * @param {Purpose} purpose
 * @param {readonly string[]} [parts]
 */
export function build(purpose, parts = []) {
  // Only the first build is slow enough to need a message.
  if (!existsSync(join(root, "packages", "agent", "dist"))) say("Building ...");
  // `tsc -b` takes only a tenth of a second if everything is up to date.
  if (purpose === "development") buildStep([compiler, "-b", "tsconfig.build.json"]);
  buildStep([join(root, "scripts", "bundle.mjs"), ...parts]);
}

/**
 * Runs Node, and exits the process if Node fails.
 * @param {string[]} args
 */
export function buildStep(args) {
  const { status, output } = run(process.execPath, args);
  if (status !== 0) fail(`The build failed:\n\n${output.trim()}`);
}

/**
 * Runs a command without showing its output, and returns its exit status and its output.
 * @param {string} command
 * @param {string[]} args
 */
function run(command, args) {
  const result = spawnSync(command, args, {
    cwd: root,
    encoding: "utf8",
    maxBuffer: 64 << 20,
    stdio: ["ignore", "pipe", "pipe"],
    shell: process.platform === "win32" && command.endsWith(".cmd"),
  });
  const said = `${result.stdout || ""}${result.stderr || ""}`;
  return {
    status: result.error ? 1 : result.status,
    output: result.error ? result.error.message : said,
  };
}

/**
 * Runs npm in the repository root, and exits the process if npm fails.
 * @param {string[]} args
 * @param {string} failure The message to print if npm fails.
 */
export function npm(args, failure) {
  const { status, output } = run(process.platform === "win32" ? "npm.cmd" : "npm", args);
  if (status !== 0) fail(`${failure} npm said:\n\n${output.trim()}`);
}

/** @param {string} text */
function say(text) {
  // Use stderr, so that `npm start --silent -- … > file` writes only the program's output.
  process.stderr.write(`${text}\n`);
}

/**
 * @param {string} text
 * @returns {never}
 */
function fail(text) {
  process.stderr.write(`${text}\n`);
  process.exit(1);
}

/**
 * Prepares a clone: checks the version of Node, installs the dependencies of the lock file, and
 * builds. It prints one line for each step, and nothing if all is up to date.
 *
 * It runs before anything is installed, and must tell users of an old Node what is wrong. So it
 * only uses Node's own modules, and syntax that an old Node understands.
 * @module
 */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

export const root = dirname(dirname(fileURLToPath(import.meta.url)));

const MINIMUM_NODE = [20, 19];

/** Node, dependencies, build: each only if it is needed. Ends the process when a step fails. */
export function bootstrap() {
  install();
  build();
}

/** The same without the build. */
export function install() {
  requireNode(process.versions.node);
  installDependencies();
}

/** @param {string} version */
function requireNode(version) {
  if (isSupported(version)) return;
  fail(
    `hearsay needs Node ${MINIMUM_NODE.join(".")} or newer and this is Node ${version}. ` +
      "Install a current release from https://nodejs.org and try again.",
  );
}

/**
 * @param {string} version
 * @returns {boolean}
 */
export function isSupported(version) {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  const [needMajor = 0, needMinor = 0] = MINIMUM_NODE;
  return major > needMajor || (major === needMajor && minor >= needMinor);
}

function installDependencies() {
  if (isInstalled()) return;
  say("Installing dependencies (npm ci) ...");
  // `--include=dev`: with NODE_ENV=production npm would not install the compiler.
  const flags = ["--include=dev", "--no-audit", "--no-fund", "--loglevel=error"];
  const { status, output } = run(npm(), ["ci", ...flags]);
  if (status === 0) return;
  fail(
    "npm ci failed, so the dependencies are not installed. The usual reasons are no network " +
      `or a package-lock.json that does not match package.json. npm said:\n\n${output.trim()}`,
  );
}

/** @returns {boolean} */
function isInstalled() {
  // npm writes this file last, after every kind of installation.
  const stamp = join(root, "node_modules", ".package-lock.json");
  if (!existsSync(stamp)) return false;
  return satisfies(readLock(stamp), readLock(join(root, "package-lock.json")));
}

/**
 * @typedef {{ version?: string, integrity?: string, optional?: boolean, devOptional?: boolean }} Locked
 * @typedef {Record<string, Locked>} Lock Packages by the path they are installed at.
 */

/**
 * @param {string} path
 * @returns {Lock}
 */
function readLock(path) {
  return JSON.parse(readFileSync(path, "utf8")).packages || {};
}

/**
 * Whether the installed packages are those of the lock file. It compares contents, because a
 * checkout changes the times of files.
 * @param {Lock} installed
 * @param {Lock} wanted
 * @returns {boolean}
 */
export function satisfies(installed, wanted) {
  return Object.entries(wanted).every(([path, { version, integrity, optional, devOptional }]) => {
    // The root is not installed, and optional packages are often another platform's.
    if (path === "" || optional || devOptional) return true;
    const found = installed[path];
    return found !== undefined && found.version === version && found.integrity === integrity;
  });
}

function build() {
  // `tsc -b` needs a tenth of a second if all is up to date, so it always runs. Only a first build
  // takes long enough for a message.
  if (!existsSync(join(root, "packages", "agent", "dist"))) say("Building ...");
  const compiler = join(root, "node_modules", "typescript", "bin", "tsc");
  for (const step of [
    [compiler, "-b", "tsconfig.build.json"],
    [join(root, "scripts", "bundle.mjs")],
  ]) {
    const { status, output } = run(process.execPath, step);
    if (status !== 0) fail(`The build failed:\n\n${output.trim()}`);
  }
}

/**
 * Runs a step quietly, and prints its output if it fails.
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

function npm() {
  return process.platform === "win32" ? "npm.cmd" : "npm";
}

/** @param {string} text */
function say(text) {
  // On stderr, so that `npm start --silent -- … > file` writes only the program's output.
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

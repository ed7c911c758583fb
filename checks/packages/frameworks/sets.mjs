/**
 * The sets of framework versions. Each set is installed from its lock file into a cache outside the
 * repository.
 *
 *     oldest   the oldest version that each adapter supports
 *     common   versions in wide use
 *     newest   the newest version that each adapter supports
 *
 * Together, these three sets cover every major version that an adapter supports. The other folders
 * in `sets/` belong to individual tests.
 * @module
 */
import { createHash } from "node:crypto";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync } from "node:fs";
import { renameSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { describe, run } from "../../gate/programs.mjs";
import { root } from "../../rules/sources.mjs";

export const SETS = ["oldest", "common", "newest"];

const CACHE = join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "hearsay");
const INSTALLED = join(CACHE, "frameworks");
const SOURCES = join(root, "checks/packages/frameworks/sets");

/**
 * Install scripts would compile native code that no program uses, and the frameworks' peer
 * dependencies are not under test.
 */
const NPM_FLAGS = ["--ignore-scripts", "--legacy-peer-deps", "--no-audit", "--no-fund"];

/**
 * Installs a set unless the cache has it, and returns its folder.
 * @param {string} set
 * @returns {Promise<string>}
 */
export async function install(set) {
  const source = join(SOURCES, set);
  const hash = createHash("sha256").update(readFileSync(join(source, "package-lock.json")));
  const folder = join(INSTALLED, `${set}-${hash.digest("hex").slice(0, 12)}`);
  if (existsSync(folder)) return folder;
  const draft = makeDraft(set);
  try {
    cpSync(source, draft, { recursive: true });
    await npm(["ci"], draft);
    if (!existsSync(folder)) renameSync(draft, folder);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
  return folder;
}

/**
 * Installs the latest release of each major version in a set, without the lock file. The caller
 * removes the returned folder.
 * @param {string} set
 * @returns {Promise<string>}
 */
export async function installLatest(set) {
  const manifest = JSON.parse(readFileSync(join(SOURCES, set, "package.json"), "utf8"));
  for (const [name, version] of Object.entries(manifest.dependencies)) {
    manifest.dependencies[name] = `^${version}`;
  }
  const folder = makeDraft(set);
  try {
    writeFileSync(join(folder, "package.json"), JSON.stringify(manifest));
    await npm(["install", "--prefer-online"], folder, envFor(set));
    return folder;
  } catch (error) {
    rmSync(folder, { recursive: true, force: true });
    throw error;
  }
}

/** @param {string} set */
function makeDraft(set) {
  mkdirSync(INSTALLED, { recursive: true });
  return mkdtempSync(join(INSTALLED, `${set}-draft-`));
}

/** @type {(command: readonly string[], cwd: string, env?: NodeJS.ProcessEnv) => Promise<void>} */
async function npm(command, cwd, env = process.env) {
  const outcome = await run("npm", [...command, ...NPM_FLAGS], { cwd, env, timeoutMs: 600_000 });
  if (outcome.code !== 0)
    throw new Error(`npm ${command[0]} failed in ${cwd}: ${describe(outcome)}`);
}

/**
 * Creates a project with a set's frameworks, the built packages, and the files of `folder`. The
 * caller removes the project.
 * @param {string} set
 * @param {string} folder
 * @param {string} [installed] The folder in which the set is installed. The default is the cache.
 * @returns {Promise<string>}
 */
export async function makeProject(set, folder, installed) {
  const project = mkdtempSync(join(installed ?? (await install(set)), "project-"));
  cpSync(folder, project, { recursive: true });
  for (const [name, built] of Object.entries(PACKAGES)) {
    for (const part of ["package.json", "dist"]) {
      const to = join(project, "node_modules", name, part);
      cpSync(join(root, built, part), to, { recursive: true });
    }
  }
  return project;
}

const PACKAGES = { hearsay: "packages/hearsay", "@hearsay/adapters": "packages/adapters" };

/**
 * Returns the Node.js executable for a set. The newest frameworks need Node 22 or later, so
 * `.ci/run` installs Node 24 for them.
 * @param {string} set
 * @returns {string}
 */
export function nodeFor(set) {
  if (set !== "newest" || Number.parseInt(process.versions.node, 10) >= 22) return process.execPath;
  const runtimes = process.env["HEARSAY_RUNTIMES"] ?? join(CACHE, "runtimes");
  const node = join(runtimes, "nodejs-24.16.0/bin/node");
  if (existsSync(node)) return node;
  throw new Error(`the set "newest" needs Node 22 or later, and ${node} is missing: run .ci/run`);
}

/**
 * Returns an environment in which npm runs on the set's Node.js. This matters because npm skips
 * releases whose `engines` field excludes the Node.js version that runs npm.
 * @param {string} set
 * @returns {NodeJS.ProcessEnv}
 */
export function envFor(set) {
  return { ...process.env, PATH: `${dirname(nodeFor(set))}${delimiter}${process.env["PATH"]}` };
}

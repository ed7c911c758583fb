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
import { join } from "node:path";
import { describe, run } from "../../gate/programs.mjs";
import { root } from "../../rules/sources.mjs";

export const SETS = ["oldest", "common", "newest"];

const CACHE = process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache");
const INSTALLED = join(CACHE, "hearsay/frameworks");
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
    await npm(["install", "--prefer-online"], folder);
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

/** @type {(command: readonly string[], cwd: string) => Promise<void>} */
async function npm(command, cwd) {
  const outcome = await run("npm", [...command, ...NPM_FLAGS], { cwd, timeoutMs: 600_000 });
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

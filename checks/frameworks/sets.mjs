/**
 * The sets of framework versions, each installed from its lock file into a cache outside the repository.
 *
 *     oldest   the oldest version that each adapter claims
 *     common   versions in wide use
 *     newest   the newest version that each adapter claims
 *     drivers  the drivers and ORMs of docs/postgres.md, for interop/postgres-drivers.test.ts
 *
 * Run it to install all: `node checks/frameworks/sets.mjs`.
 * @module
 */
import { createHash } from "node:crypto";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync } from "node:fs";
import { renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { describe, run } from "../programs.mjs";
import { runsAs } from "../report.mjs";
import { root } from "../sources.mjs";

export const SETS = ["oldest", "common", "newest"];

const CACHE = join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "hearsay");

/** Scripts would compile native code that no program uses. The frameworks' peers are not under test. */
const INSTALL = ["ci", "--ignore-scripts", "--legacy-peer-deps", "--no-audit", "--no-fund"];

/**
 * Installs a set unless the cache has it, and returns its folder.
 * @param {string} set
 * @returns {Promise<string>}
 */
export async function install(set) {
  const source = join(root, "checks/frameworks/sets", set);
  const hash = createHash("sha256").update(readFileSync(join(source, "package-lock.json")));
  const folder = join(CACHE, "frameworks", `${set}-${hash.digest("hex").slice(0, 12)}`);
  if (existsSync(folder)) return folder;
  mkdirSync(join(CACHE, "frameworks"), { recursive: true });
  const draft = mkdtempSync(`${folder}-draft-`);
  try {
    cpSync(source, draft, { recursive: true });
    const outcome = await run("npm", INSTALL, { cwd: draft, timeoutMs: 600_000 });
    if (outcome.code !== 0) throw new Error(`npm cannot install "${set}": ${describe(outcome)}`);
    if (!existsSync(folder)) renameSync(draft, folder);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
  return folder;
}

/**
 * Makes a project with a set's frameworks, the built packages, and the files of `folder`. The caller removes it.
 * @param {string} set
 * @param {string} folder
 * @returns {Promise<string>}
 */
export async function makeProject(set, folder) {
  const project = mkdtempSync(join(await install(set), "project-"));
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
 * The program that runs a set. The newest frameworks need Node 22; `.ci/run` installs Node 24 for them.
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

if (runsAs(import.meta.url)) for (const set of [...SETS, "drivers"]) await install(set);

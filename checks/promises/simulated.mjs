/**
 * Loads the real code of the previous release, for tests that run it in this process.
 * @module
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { place } from "../packages/packages.mjs";
import { root } from "../rules/sources.mjs";
import { packagesFolder } from "./baseline.mjs";

/**
 * Unpacks the library once for all test files, so that a process also compiles it only once.
 * @returns {Promise<string>} The `dist` folder of the library.
 */
async function unpack() {
  const tarball = join(packagesFolder, "hearsay.tgz");
  const hash = createHash("sha256").update(readFileSync(tarball)).digest("hex");
  const folder = join(root, "build", `previous-${hash.slice(0, 12)}`);
  if (!existsSync(folder)) {
    mkdirSync(join(root, "build"), { recursive: true });
    const draft = mkdtempSync(`${folder}-`);
    try {
      await place(tarball, draft);
      renameSync(draft, folder);
    } catch (error) {
      // Another process may have been faster.
      if (!existsSync(folder)) throw error;
    } finally {
      rmSync(draft, { recursive: true, force: true });
    }
  }
  return join(folder, "node_modules", "hearsay", "dist");
}

/** @param {string} file */
async function load(file) {
  return import(pathToFileURL(join(await unpack(), file)).href);
}

/** @returns {Promise<import("hearsay/sim").MakeNode>} */
export async function previousNodes() {
  // `sim.js` loads all protocols up front. Otherwise a node would load them on demand, outside
  // virtual time.
  await load("sim.js");
  const { HearsayNode } = await load("index.js");
  const { resolveNodeOptions } = await load("internal.js");
  return (options, ports) => new HearsayNode(resolveNodeOptions(options), ports);
}

/** @returns {Promise<typeof import("hearsay/gossip")>} */
export function previousGossip() {
  return load("gossip.js");
}

/** @returns {Promise<typeof import("hearsay/anti-entropy")>} */
export function previousAntiEntropy() {
  return load("anti-entropy.js");
}

/** @returns {Promise<typeof import("hearsay/postgres")>} */
export function previousPostgres() {
  return load("postgres.js");
}

/**
 * Loads the real code of the previous release, for tests that run it in this process.
 * @module
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterAll } from "vitest";
import { installOld, PREVIOUS } from "./baseline.mjs";

/**
 * Installs the previous release, and removes it after the tests of the calling file have run.
 * @param {string} version
 * @returns {Promise<string>} The `dist` folder of the installed library.
 */
async function distOf(version) {
  if (version !== PREVIOUS) {
    throw new Error(
      `only the packages of ${PREVIOUS} are kept; use a captured sample of ${version}`,
    );
  }
  const folder = mkdtempSync(join(tmpdir(), "hearsay-simulated-"));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  await installOld(folder);
  return join(folder, "node_modules", "hearsay", "dist");
}

/**
 * @param {string} version
 * @returns {Promise<import("hearsay/sim").MakeNode>}
 */
export async function nodesOf(version) {
  const dist = await distOf(version);
  const load = (/** @type {string} */ file) => import(pathToFileURL(join(dist, file)).href);
  // `sim.js` loads all protocols up front. Otherwise a node would load them on demand, outside
  // virtual time.
  await load("sim.js");
  const { HearsayNode, resolveNodeOptions } = await load("runtime/index.js");
  return (options, ports) => new HearsayNode(resolveNodeOptions(options), ports);
}

/**
 * @param {string} version
 * @returns {Promise<typeof import("hearsay/gossip")>}
 */
export async function gossipOf(version) {
  return import(pathToFileURL(join(await distOf(version), "gossip.js")).href);
}

/**
 * @param {string} version
 * @returns {Promise<typeof import("hearsay/postgres")>}
 */
export async function postgresOf(version) {
  return import(pathToFileURL(join(await distOf(version), "postgres.js")).href);
}

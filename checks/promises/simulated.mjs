/**
 * The real code of an earlier version, for tests in this process.
 * @module
 */
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterAll } from "vitest";
import { baselinesFolder, installOld } from "./baseline.mjs";

/**
 * Installs a baseline until the tests of the calling file have run.
 * @param {string} version
 * @returns {Promise<string>} The folder of its library's modules.
 */
async function distOf(version) {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-simulated-"));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  await installOld(join(baselinesFolder, version), folder);
  return join(folder, "node_modules", "hearsay", "dist");
}

/**
 * @param {string} version 0.4 or later
 * @returns {Promise<typeof import("hearsay/postgres")>}
 */
export async function postgresOf(version) {
  return import(pathToFileURL(join(await distOf(version), "postgres.js")).href);
}

/**
 * @param {string} version
 * @returns {Promise<import("hearsay/sim").MakeNode>}
 */
export async function nodesOf(version) {
  const dist = await distOf(version);
  const load = (/** @type {string} */ file) => import(pathToFileURL(join(dist, file)).href);
  // It loads all protocols at once, which a node would do outside of virtual time.
  if (existsSync(join(dist, "sim.js"))) await load("sim.js");
  const { HearsayNode, resolveNodeOptions } = await load("runtime/index.js");
  return (options, ports) => new HearsayNode(resolveNodeOptions(options), ports);
}

/**
 * @param {string} version 0.5 or later
 * @returns {Promise<typeof import("hearsay/gossip")>}
 */
export async function gossipOf(version) {
  return import(pathToFileURL(join(await distOf(version), "gossip.js")).href);
}

/**
 * The real code of an earlier version, as nodes in today's simulator.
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
 * @returns {Promise<import("hearsay/sim").MakeNode>}
 */
export async function nodesOf(version) {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-simulated-"));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  await installOld(join(baselinesFolder, version), folder);
  const dist = join(folder, "node_modules", "hearsay", "dist");
  const load = (/** @type {string} */ file) => import(pathToFileURL(join(dist, file)).href);
  // It loads all protocols at once, which a node would do outside of virtual time.
  if (existsSync(join(dist, "sim.js"))) await load("sim.js");
  const { HearsayNode, resolveNodeOptions } = await load("runtime/index.js");
  return (options, ports) => new HearsayNode(resolveNodeOptions(options), ports);
}

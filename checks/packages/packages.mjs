/**
 * Helpers for the published packages: they find the workspace folders that are published, pack
 * them, and unpack the tarballs into a project without using a registry.
 * @module
 */
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync } from "node:fs";
import { renameSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { describe, run } from "../gate/programs.mjs";
import { root } from "../rules/sources.mjs";

/**
 * @typedef {{
 *   name: string, version: string, private?: boolean, main?: string,
 *   exports: Record<string, unknown>, bin?: Record<string, string>,
 *   dependencies?: Record<string, string>, optionalDependencies?: Record<string, string>,
 *   peerDependencies?: Record<string, string>, files?: string[],
 * }} Manifest
 * @typedef {{ folder: string, manifest: Manifest, tarball: string, files: string[] }} Packed
 */

const minute = 60_000;

/**
 * @param {string} folder
 * @returns {Manifest}
 */
export function manifestOf(folder) {
  return JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
}

/**
 * The folders of a workspace, relative to its root, whose packages are published.
 * @param {string} [top]
 */
export function publishedFolders(top = root) {
  /** @type {{ workspaces: string[] }} */
  const { workspaces } = JSON.parse(readFileSync(join(top, "package.json"), "utf8"));
  const folders = workspaces.filter((pattern) => !pattern.startsWith("!"));
  return folders.filter((folder) => manifestOf(join(top, folder)).private !== true);
}

/**
 * Packs the output of the last build. `npm pack` is slow, so the steps of the gate share their
 * tarballs in the folder that `GATE_PACKS` names.
 * @param {string} folder
 * @param {string} destination
 * @param {import("../gate/report.mjs").Assertions} assertions
 * @returns {Promise<Packed | null>}
 */
export async function pack(folder, destination, assertions) {
  const shared = process.env["GATE_PACKS"];
  if (shared === undefined) return packWithNpm(folder, destination, assertions);
  const record = join(shared, `${basename(folder)}.json`);
  if (!existsSync(record)) {
    // Pack into a private folder, because another step may be packing at the same time.
    const own = mkdtempSync(join(shared, "pack-"));
    const made = await packWithNpm(folder, own, assertions);
    if (made === null) return null;
    writeFileSync(join(own, "record.json"), JSON.stringify(made));
    renameSync(join(own, "record.json"), record);
  }
  /** @type {Packed} */
  const packed = JSON.parse(readFileSync(record, "utf8"));
  const tarball = join(destination, basename(packed.tarball));
  copyFileSync(packed.tarball, tarball);
  return { ...packed, tarball };
}

/**
 * Like `pack`, but never reuses a cached tarball, which may come from another checkout or version.
 * @type {typeof pack}
 */
export async function packWithNpm(folder, destination, assertions) {
  const cwd = join(root, folder);
  const args = ["pack", "--json", "--ignore-scripts", "--pack-destination", destination];
  const outcome = await run("npm", args, { cwd, timeoutMs: 5 * minute });
  assertions.that(outcome.code === 0, `npm pack ${folder}`, describe(outcome));
  if (outcome.code !== 0) return null;
  const listed = JSON.parse(outcome.stdout);
  // npm 11 lists the packages in an array, and npm 12 in an object keyed by name.
  const [entry] = Array.isArray(listed) ? listed : Object.values(listed);
  return {
    folder,
    manifest: manifestOf(cwd),
    tarball: join(destination, entry.filename),
    files: entry.files.map((/** @type {{ path: string }} */ { path }) => path),
  };
}

/**
 * Unpacks a tarball into `node_modules/<name>` of a project, and links its third-party dependencies
 * to the copies that this repository has installed. It does not contact the registry, so it is fast
 * and works offline.
 * @param {string} tarball
 * @param {string} project
 * @param {string} [name] The name to install the package under. The default is its own name.
 * @returns {Promise<Manifest>}
 */
export async function place(tarball, project, name) {
  /** @type {Manifest} */
  const manifest = JSON.parse(await tar(["-xzOf", tarball, "package/package.json"]));
  const folder = join(project, "node_modules", name ?? manifest.name);
  mkdirSync(folder, { recursive: true });
  await tar(["-xzf", tarball, "-C", folder, "--strip-components", "1"]);
  for (const dependency of Object.keys({
    ...manifest.dependencies,
    ...manifest.optionalDependencies,
  })) {
    const installed = thirdParty(dependency);
    if (installed === undefined) continue;
    const link = join(folder, "node_modules", dependency);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(installed, link, "junction");
  }
  return manifest;
}

/** @param {readonly string[]} args */
async function tar(args) {
  const outcome = await run("tar", args, { cwd: root, timeoutMs: 5 * minute });
  if (outcome.code !== 0) throw new Error(`tar ${args.join(" ")}: ${describe(outcome)}`);
  return outcome.stdout;
}

/**
 * Finds the installed copy of a third-party package, in the `node_modules` of a published package
 * or of the repository root.
 * @param {string} name
 * @returns {string | undefined}
 */
function thirdParty(name) {
  const published = publishedFolders();
  if (published.some((folder) => manifestOf(join(root, folder)).name === name)) return undefined;
  return [...published, "."]
    .map((folder) => join(root, folder, "node_modules", name))
    .find((folder) => existsSync(folder));
}

/**
 * Stores the files that earlier versions wrote (the "frozen" files), without duplicates.
 * `baselines/copies.json` lists the other paths that have the same content as a stored file.
 * Recordings are compressed with gzip. All paths are relative to this folder, and use "/".
 * @module
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, readdirSync } from "node:fs";
import { rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { gunzipSync, gzipSync } from "node:zlib";

/** @typedef {Map<string, Buffer>} Files The contents of files, keyed by path. */

const HERE = dirname(fileURLToPath(import.meta.url));
const COPIES = "baselines/copies.json";

/** The folders of frozen files. */
const FROZEN = ["backups", "baselines", "corrected", "recordings", "schemas", "snapshots"];

/**
 * All files below a directory. A compressed file appears with its original name and content.
 * @param {string} directory
 * @returns {Files}
 */
export function filesIn(directory) {
  if (!existsSync(directory)) return new Map();
  const paths = readdirSync(directory, { recursive: true, encoding: "utf8" })
    .filter((path) => statSync(join(directory, path)).isFile())
    .map((path) => path.replaceAll("\\", "/").replace(/\.gz$/u, ""));
  return new Map(paths.toSorted().map((path) => [path, read(join(directory, path))]));
}

/**
 * Reads the files of a frozen folder, such as `baselines/0.3/examples`, including the duplicates
 * that are stored under another path.
 * @param {string} folder
 * @param {string} [top] The directory that a test uses instead of this module's directory.
 * @returns {Files} The files, with paths relative to `folder`.
 */
export function frozenFiles(folder, top = HERE) {
  const files = filesIn(join(top, folder));
  for (const [copy, original] of copiesIn(top)) {
    if (!copy.startsWith(`${folder}/`)) continue;
    files.set(copy.slice(folder.length + 1), read(join(top, original)));
  }
  if (files.size === 0) throw new Error(`${folder} has no frozen files; see README.md in ${top}`);
  return files;
}

/**
 * @param {Iterable<readonly [string, Uint8Array]>} files
 * @param {string} directory
 */
export function writeFiles(files, directory) {
  for (const [path, content] of files) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), content);
  }
}

/**
 * Replaces a frozen folder, and stores only the contents that are not stored yet.
 * @param {string} folder
 * @param {Files} files The new files, with paths relative to `folder`.
 * @param {string} [top]
 */
export function freeze(folder, files, top = HERE) {
  const isKept = (/** @type {string} */ path) => !path.startsWith(`${folder}/`);
  const stored = [...storedFiles(top)].filter(([path]) => isKept(path));
  const originals = new Map(stored.map(([path, content]) => [hashOf(content), path]));
  // Deduplicate the existing copies again, because their original may be in the replaced folder.
  /** @type {Files} */
  const unplaced = new Map();
  for (const [copy, original] of copiesIn(top)) {
    if (isKept(copy)) unplaced.set(copy, read(join(top, original)));
  }
  for (const [path, content] of files) unplaced.set(`${folder}/${path}`, content);
  rmSync(join(top, folder), { recursive: true, force: true });
  /** @type {Record<string, string[]>} */
  const copies = {};
  for (const [path, content] of unplaced) {
    const original = originals.get(hashOf(content));
    if (original !== undefined) {
      (copies[original] ??= []).push(path);
      continue;
    }
    originals.set(hashOf(content), path);
    if (path.endsWith(".recording")) writeFiles([[`${path}.gz`, gzipSync(content)]], top);
    else writeFiles([[path, content]], top);
  }
  const text = JSON.stringify(copies, Object.keys(copies).toSorted(), 1);
  writeFiles([[COPIES, Buffer.from(`${text}\n`)]], top);
}

/**
 * The groups of stored files that have the same content.
 * @param {string} [top]
 * @returns {string[][]}
 */
export function duplicates(top = HERE) {
  /** @type {Record<string, string[]>} */
  const groups = {};
  for (const [path, content] of storedFiles(top)) (groups[hashOf(content)] ??= []).push(path);
  return Object.values(groups).filter((paths) => paths.length > 1);
}

/**
 * @param {string} top
 * @returns {Generator<[string, Buffer]>}
 */
function* storedFiles(top) {
  for (const folder of FROZEN) {
    for (const [path, content] of filesIn(join(top, folder))) yield [`${folder}/${path}`, content];
  }
}

/**
 * @param {string} top
 * @returns {Generator<[copy: string, original: string]>}
 */
function* copiesIn(top) {
  /** @type {Record<string, string[]>} */
  const listed = JSON.parse(readFileSync(join(top, COPIES), "utf8"));
  for (const [original, copies] of Object.entries(listed)) {
    for (const copy of copies) yield [copy, original];
  }
}

/** @param {string} file */
function read(file) {
  return existsSync(`${file}.gz`) ? gunzipSync(readFileSync(`${file}.gz`)) : readFileSync(file);
}

/** @param {Buffer} content */
function hashOf(content) {
  return createHash("sha256").update(content).digest("hex");
}

/**
 * The files that the build reads and writes. Paths are relative to `packages/`.
 * @module
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { root } from "../bootstrap.mjs";

/** The `package.json` of a folder of CommonJS files. */
export const COMMONJS = '{ "type": "commonjs" }\n';

/** @type {(path: string) => string} */
export const inPackages = (path) => join(root, "packages", path);

/** @type {(path: string) => string} */
export const read = (path) => readFileSync(inPackages(path), "utf8");

/** @type {(path: string, text: string) => void} */
export function write(path, text) {
  mkdirSync(dirname(inPackages(path)), { recursive: true });
  writeFileSync(inPackages(path), text);
}

/** @type {(folder: string) => string[]} All files below a folder, except tests and test support. */
export function filesIn(folder) {
  return readdirSync(inPackages(folder), { withFileTypes: true })
    .filter(({ name }) => name !== "test" && !name.includes(".test."))
    .flatMap((one) => (one.isFile() ? `${folder}/${one.name}` : filesIn(`${folder}/${one.name}`)));
}

/**
 * @type {(name: string) => Record<string, string>} The source file of each subpath of a package.
 */
export function entriesOf(name) {
  const files = filesIn(`${name}/src/entry`);
  return Object.fromEntries(files.map((file) => [basename(file, ".ts"), inPackages(file)]));
}

/**
 * A package that is bundled into another is read from its sources, so that source maps point to
 * those sources.
 */
export const alias = {
  hearsay$: inPackages("hearsay/src/entry/index.ts"),
  hearsay: inPackages("hearsay/src/entry"),
  "@hearsay/terminal$": inPackages("terminal/src/terminal.ts"),
  "@hearsay/terminal": inPackages("terminal/src"),
  "@hearsay/lab/crowds": inPackages("lab/src/crowds/index.ts"),
};

/**
 * Finds the files on which the result of a test file can depend. In doubt, it assumes more.
 *
 * Imports can be followed. The files that a test reads, and the programs that it starts, are only
 * known by their kind.
 * @module
 */
import { posix } from "node:path";
import { NOT_RUN, SELF_CONTAINED } from "../scripts/build-need.mjs";

/** @typedef {import("./conclusion.mjs").FileKind} FileKind */
/** @typedef {{ files: Set<string>, kinds: Set<FileKind> }} Inputs These files, and all files of these kinds. */

const IMPORT = /(?:from |import[ (])\s*"([^"]+)"/gu;

/**
 * The packages that are imported as sources, or whose build is made from only these sources.
 * @type {readonly [RegExp, string][]}
 */
const SOURCES = [
  [/^hearsay$/u, "packages/hearsay/src/entry/index.ts"],
  [/^hearsay\/([a-z-]+)$/u, "packages/hearsay/src/entry/$1.ts"],
  [/^@hearsay\/terminal$/u, "packages/terminal/src/terminal.ts"],
  [/^@hearsay\/terminal\/(.+)$/u, "packages/terminal/src/$1.ts"],
];

/**
 * Code that can use files without an import that `SOURCES` resolves, and the kinds of those files.
 * @type {readonly [RegExp, readonly FileKind[]][]}
 */
const HIDDEN_INPUTS = [
  [/"node:(?:fs|child_process|cluster|module|worker_threads)\b/u, ["other"]],
  [/\bimport\((?!")|\bimport\.meta\b|Match(?:File)?Snapshot\(/u, ["other"]],
  [/"@hearsay\/(?!terminal\b)|"[^"\n]*\b(?:build|dist)\//u, ["other"]],
  [/\.md\b|\bdocs\//u, ["page"]],
];

/** A test file with this code can read any file. Helpers list only folders of data, or name a page. */
const SCANS = /\b(?:readdir|opendir|glob)(?:Sync)?\(|"ls-files"|\.test\.ts"/u;

/**
 * @param {string} file
 * @returns {FileKind}
 */
export function kindOf(file) {
  // Some tests keep their expected output in Markdown, next to their code.
  if (file.endsWith(".md") && !file.includes("/src/")) return "page";
  return file.endsWith(".test.ts") ? "test" : "other";
}

/**
 * All paths are relative to the root, with "/".
 * @param {(file: string) => string | undefined} read Returns `undefined` for a missing file.
 * @returns {(testFile: string) => Inputs}
 */
export function inputFinder(read) {
  /** @type {Map<string, ReturnType<typeof examine>>} */
  const examined = new Map();
  return (testFile) => {
    /** @type {Inputs} */
    const inputs = { files: new Set([testFile]), kinds: new Set() };
    // The set grows during the iteration.
    for (const file of inputs.files) {
      const found = examined.get(file) ?? examine(file, read(file));
      examined.set(file, found);
      for (const imported of found.imports) inputs.files.add(imported);
      for (const kind of found.kinds) inputs.kinds.add(kind);
    }
    return inputs;
  };
}

/**
 * @param {string} file
 * @param {string | undefined} text
 * @returns {{ imports: string[], kinds: readonly FileKind[] }}
 */
function examine(file, text) {
  // A tool may resolve an import of a missing file in another way.
  if (text === undefined) return { imports: [], kinds: ["other"] };
  const code = text.replaceAll(NOT_RUN, "");
  const imports = [...code.matchAll(IMPORT)].flatMap(([, name = ""]) => resolve(name, file));
  if (kindOf(file) === "test" && SCANS.test(code))
    return { imports, kinds: ["page", "test", "other"] };
  const hidden = SELF_CONTAINED.test(file) ? [] : HIDDEN_INPUTS;
  return { imports, kinds: hidden.flatMap(([sign, kinds]) => (sign.test(code) ? kinds : [])) };
}

/**
 * @param {string} specifier
 * @param {string} importer
 * @returns {string[]} The imported file, or nothing for a package outside `SOURCES`.
 */
function resolve(specifier, importer) {
  if (specifier.startsWith(".")) return [posix.join(posix.dirname(importer), specifier)];
  const source = SOURCES.find(([name]) => name.test(specifier));
  return source === undefined ? [] : [specifier.replace(...source)];
}

/**
 * Checks that the API matches the reports in `api/`, that the library exports what the user docs
 * show and nothing else, and that its number of exports stays within the limits.
 *
 * The check needs a build. Usage: `node checks/rules/api.mjs`. With `--write`, it regenerates
 * `api/`. With `--shown`, it only prints the names that the user docs show, as JSON.
 * @see docs/upgrading.md#api-stability
 * @module
 */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { entryPointsOf, reportsOf } from "./api-report.mjs";
import { readDeclarations } from "./declaration-file.mjs";
import { checkShown, shownIn } from "./shown-names.mjs";
import { reportFindings } from "../gate/report.mjs";
import { root } from "./sources.mjs";

/** @typedef {import("./api-report.mjs").EntryPoint} EntryPoint */
/** @typedef {import("./sources.mjs").Tree} Tree */
/** @typedef {import("./sources.mjs").Finding} Finding */

const INTERNAL = "packages/hearsay/src/entry/internal.ts";
const MAX_PUBLIC_EXPORTS = 650;
const MAX_INTERNAL_EXPORTS = 180;

/** @type {(text: string, at: number) => number} */
const lineAt = (text, at) => text.slice(0, at).split("\n").length;

/**
 * @param {Tree} made The reports that were generated from the current build.
 * @param {Tree} stored
 * @returns {Finding[]}
 */
export function checkReports(made, stored) {
  return [...new Set([...made.keys(), ...stored.keys()])].flatMap((file) => {
    if (made.get(file) === stored.get(file)) return [];
    const [now = [], before = []] = [made, stored].map((tree) => tree.get(file)?.split("\n"));
    const at = [...now, undefined].findIndex((line, i) => line !== before[i]);
    const shown = (/** @type {string[]} */ lines) => JSON.stringify(lines[at]?.trim() ?? "");
    const message = `reports ${shown(before)}, but the API has ${shown(now)}; if you mean that, run node checks/rules/api.mjs --write`;
    return [{ file, line: at + 1, rule: "api-report", message }];
  });
}

/**
 * @param {Tree} entries The sources of entry points.
 * @returns {Finding[]}
 */
export function checkExplicit(entries) {
  return [...entries].flatMap(([file, text]) =>
    Array.from(text.matchAll(/^export (?:type )?\*/gmu), ({ index }) => {
      const message = "exports everything of another file; list each name";
      return { file, line: lineAt(text, index), rule: "export-star", message };
    }),
  );
}

/**
 * @param {string} file
 * @param {number} count
 * @param {number} limit
 * @returns {Finding[]}
 */
export function checkCount(file, count, limit) {
  const message = `has ${count} exports, and the limit is ${limit}; remove some`;
  return count > limit ? [{ file, line: 1, rule: "export-count", message }] : [];
}

const IMPORT =
  /\{(?<list>[^{}]*)\} (?:from |= require\(|= await import\()"(?<specifier>@?hearsay[^"]*)"/gu;

/**
 * Finds imports in the docs that no public entry point offers.
 * @param {Tree} docs The pages for users, and the examples.
 * @param {readonly EntryPoint[]} entryPoints
 * @returns {Finding[]}
 */
export function checkImports(docs, entryPoints) {
  const offered = new Set(
    entryPoints.flatMap(({ specifier, names }) =>
      names.map(({ name }) => `${name} of ${specifier}`),
    ),
  );
  return [...docs].flatMap(([file, text]) =>
    [...text.matchAll(IMPORT)].flatMap(({ index, groups = {} }) => {
      const names = (groups["list"] ?? "").matchAll(/(?:^|,)\s*(?:type )?(?<name>\w+)/gu);
      return Array.from(names, ([, name]) => `${name} of ${groups["specifier"]}`)
        .filter((use) => !offered.has(use))
        .map((use) => {
          const message = `imports ${use}, which is not public; use another name, or export this one`;
          return { file, line: lineAt(text, index), rule: "private-import", message };
        });
    }),
  );
}

/**
 * @param {readonly string[]} patterns The git pathspecs of the files to read.
 * @returns {Tree}
 */
function readFiles(...patterns) {
  const args = ["ls-files", "-z", "-co", "--exclude-standard", "--", ...patterns];
  const paths = execFileSync("git", args, { cwd: root, encoding: "utf8" }).split("\0");
  const files = paths.filter((path) => path !== "" && existsSync(join(root, path)));
  return new Map(files.map((path) => [path, readFileSync(join(root, path), "utf8")]));
}

/**
 * @param {Tree} docs
 * @param {readonly EntryPoint[]} entryPoints
 */
function printShown(docs, entryPoints) {
  const shown = shownIn(docs, entryPoints).map(({ specifier, names }) => {
    return [specifier, names.map(({ name }) => name)];
  });
  process.stdout.write(`${JSON.stringify(Object.fromEntries(shown))}\n`);
}

/**
 * @param {Tree} docs
 * @param {readonly EntryPoint[]} entryPoints
 */
function check(docs, entryPoints) {
  const made = new Map(Array.from(reportsOf(entryPoints), ([file, text]) => [`api/${file}`, text]));
  if (process.argv.includes("--write")) {
    rmSync(join(root, "api"), { recursive: true, force: true });
    for (const [file, text] of made) {
      mkdirSync(dirname(join(root, file)), { recursive: true });
      writeFileSync(join(root, file), text);
    }
  }
  const entries = readFiles(
    ...entryPoints.map(({ source }) => source),
    INTERNAL,
    "packages/lab/src/index.ts",
    "packages/lab/src/crowds/index.ts",
  );
  const publicNames = entryPoints
    .filter(({ specifier }) => specifier.startsWith("hearsay"))
    .flatMap(({ names }) => names);
  const internalNames = readDeclarations(INTERNAL, entries.get(INTERNAL) ?? "").exported;
  reportFindings("api", made.size + entries.size + docs.size, [
    ...checkReports(made, readFiles("api")),
    ...checkExplicit(entries),
    ...checkShown(docs, entryPoints),
    ...checkImports(docs, entryPoints),
    ...checkCount(dirname(INTERNAL), publicNames.length, MAX_PUBLIC_EXPORTS),
    ...checkCount(INTERNAL, internalNames.size, MAX_INTERNAL_EXPORTS),
  ]);
}

if (import.meta.main) {
  const docs = readFiles(
    "README.md",
    "packages/*/README.md",
    "docs/*.md",
    ":!docs/internals",
    ...["md", "ts", "mjs"].map((ending) => `examples/*.${ending}`),
  );
  (process.argv.includes("--shown") ? printShown : check)(docs, entryPointsOf(root));
}

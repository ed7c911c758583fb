/**
 * Checks that the API matches the reports in `api/`, that each entry point lists its names
 * explicitly, and that the docs use no internal or deprecated name.
 *
 * The check needs a build. Usage: `node checks/rules/api.mjs`. With `--write`, it regenerates
 * `api/`.
 * @see docs/upgrading.md#api-stability
 * @module
 */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { entryPointsOf, isOffered, reportsOf } from "./api-report.mjs";
import { reportFindings, runsAs } from "../gate/report.mjs";
import { root } from "./sources.mjs";

/** @typedef {import("./api-report.mjs").EntryPoint} EntryPoint */
/** @typedef {import("./sources.mjs").Tree} Tree */
/** @typedef {import("./sources.mjs").Finding} Finding */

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
 * Editors ignore `@internal`, so the library's internal exports must be deprecated.
 * @param {readonly EntryPoint[]} entryPoints
 * @returns {Finding[]}
 */
export function checkDeprecated(entryPoints) {
  return entryPoints
    .filter(({ specifier }) => specifier.startsWith("hearsay"))
    .flatMap(({ source, names }) =>
      names
        .filter(({ tier, isDeprecated }) => !isOffered(tier) && !isDeprecated)
        .map(({ name }) => {
          const message = `${name} is in no public tier; mark its export as @deprecated`;
          return { file: source, line: 1, rule: "internal-export", message };
        }),
    );
}

const IMPORT =
  /\{(?<list>[^{}]*)\} (?:from |= require\(|= await import\()"(?<specifier>@?hearsay[^"]*)"/gu;
const NOT_FOR_PROGRAMS =
  /@(?:internal|deprecated)\b(?:(?!\*\/)[^])*\*\/\s*(?:readonly |get )?(?<member>\w+)[(<:]/gu;

/**
 * Finds uses of internal or deprecated names in the docs, as imports or as members of `node`.
 * @param {Tree} docs The documentation pages and the examples.
 * @param {readonly EntryPoint[]} entryPoints
 * @returns {Finding[]}
 */
export function checkRecommended(docs, entryPoints) {
  const struck = new Set(
    entryPoints.flatMap(({ specifier, names }) =>
      names
        .filter(
          ({ tier, isDeprecated }) => isDeprecated || tier === "internal" || tier === "private",
        )
        .map(({ name }) => `${name} of ${specifier}`),
    ),
  );
  for (const member of struckMembersOfNode(entryPoints)) struck.add(`node.${member}`);
  return [...docs].flatMap(([file, text]) => {
    const imports = [...text.matchAll(IMPORT)].flatMap(({ index, groups = {} }) => {
      const names = (groups["list"] ?? "").matchAll(/(?:^|,)\s*(?:type )?(?<name>\w+)/gu);
      return Array.from(names, ([, name]) => ({ index, use: `${name} of ${groups["specifier"]}` }));
    });
    const members = Array.from(text.matchAll(/\bnode\.\w+/gu), ({ index, 0: use }) => ({
      index,
      use,
    }));
    return [...imports, ...members]
      .filter(({ use }) => struck.has(use))
      .map(({ index, use }) => {
        const message = `uses ${use}, which is internal or deprecated; use another name, or move this one to a public tier`;
        return { file, line: lineAt(text, index), rule: "recommended", message };
      });
  });
}

/** @param {readonly EntryPoint[]} entryPoints */
function struckMembersOfNode([main]) {
  if (main === undefined) return [];
  const { tree, names } = main;
  const node = names.filter(({ name }) => name === "HearsayNode").map((one) => one.declaration);
  return [...tree.shownWith(node)]
    .filter(({ name }) => name === "HearsayNode")
    .flatMap(({ statements }) => statements)
    .flatMap(({ text }) => Array.from(text.matchAll(NOT_FOR_PROGRAMS), ([, member]) => member));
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

if (runsAs(import.meta.url)) {
  const entryPoints = entryPointsOf(root);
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
    "packages/*/src/entry/*",
    "packages/lab/src/crowds/index.ts",
  );
  const docs = readFiles("docs/*.md", "*README.md", "examples/*.mjs", "examples/*.ts");
  reportFindings("api", made.size + entries.size + docs.size, [
    ...checkReports(made, readFiles("api")),
    ...checkExplicit(entries),
    ...checkDeprecated(entryPoints),
    ...checkRecommended(docs, entryPoints),
  ]);
}

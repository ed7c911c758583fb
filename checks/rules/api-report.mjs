/**
 * Generates the reports in `api/` from the published declarations. Each public entry point has
 * one report, with the kind and signature of each name.
 *
 * A declaration is printed only once, at the first entry point that offers it. Comments are left
 * out, so that a diff shows only changes to the API.
 * @module
 */
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { COMMENTS, DeclarationTree } from "./declaration-tree.mjs";

/**
 * @typedef {import("./declaration-file.mjs").Declaration} Declaration
 *
 * @typedef {object} ApiName
 * @property {string} name
 * @property {boolean} isType
 * @property {Declaration} declaration
 *
 * @typedef {object} EntryPoint
 * @property {string} specifier The specifier that programs import.
 * @property {string} source The path of the source file in the repository.
 * @property {string} report The path of the report in `api/`.
 * @property {DeclarationTree} tree
 * @property {ApiName[]} names The exported names, in alphabetical order.
 */

/**
 * The packages that programs import. `entries` is a folder of entry points, or the file of the only
 * entry point.
 */
const PACKAGES = [
  { folder: "hearsay", name: "hearsay", entries: "entry" },
  { folder: "adapters", name: "@hearsay/adapters", entries: "entry" },
  { folder: "agent", name: "@hearsay/agent", entries: "handler/handler.ts" },
];

/**
 * Reads the public entry points from the build output.
 * @param {string} root
 * @returns {EntryPoint[]} The entry points, starting with `hearsay`.
 */
export function entryPointsOf(root) {
  return PACKAGES.flatMap(({ folder, name, entries }) => {
    const sources = `packages/${folder}/src`;
    const tree = new DeclarationTree(join(root, "packages", folder, "dist", "types"));
    const files = entries.endsWith(".ts")
      ? [entries]
      : readdirSync(join(root, sources, entries))
          .filter((file) => file !== "internal.ts" && !file.endsWith(".test.ts"))
          .toSorted((a, b) => Number(b === "index.ts") - Number(a === "index.ts") || byText(a, b))
          .map((file) => `${entries}/${file}`);
    return files.map((file) => {
      const subpath = basename(file, ".ts");
      return {
        specifier: subpath === "index" ? name : `${name}/${subpath}`,
        source: `${sources}/${file}`,
        report: `${folder}/${subpath}.txt`,
        tree,
        names: namesOf(tree, `${folder}/src/${file.replace(/\.ts$/u, ".d.ts")}`),
      };
    });
  });
}

/**
 * @param {DeclarationTree} tree
 * @param {string} file
 * @returns {ApiName[]}
 */
export function namesOf(tree, file) {
  const names = Array.from(tree.exportsOf(file), ([name, exported]) => ({ name, ...exported }));
  return names.toSorted((a, b) => byText(a.name, b.name));
}

/**
 * Finds the "home" of each declaration, which is the first entry point that exports it.
 * @param {readonly EntryPoint[]} entryPoints
 * @returns {Map<Declaration, { specifier: string, name: string }>}
 */
export function homesOf(entryPoints) {
  const all = entryPoints.flatMap(({ specifier, names }) => {
    return names.map((one) => ({ specifier, ...one }));
  });
  // A `Map` keeps the last value for a key.
  return new Map(all.toReversed().map((one) => [one.declaration, one]));
}

/**
 * @param {readonly EntryPoint[]} entryPoints
 * @returns {Map<string, string>} The text of each report, keyed by its path in `api/`.
 */
export function reportsOf(entryPoints) {
  const homes = homesOf(entryPoints);
  const exported = new Set(homes.keys());
  const printed = new Set(exported);
  const reports = entryPoints.map(({ specifier, report, tree, names }) => {
    const sections = names.map((one) => {
      const { name, declaration } = one;
      const home = homes.get(declaration);
      const isHome = home?.specifier === specifier && home.name === name;
      const text = isHome ? textOf(declaration) : `${home?.name} of ${home?.specifier}`;
      return `## ${name}: ${kindOf(one)}\n${text}`;
    });
    // Also print the declarations that programs depend on but cannot import: base classes, and the
    // types of options and results.
    const own = names.map(({ declaration }) => declaration);
    const reached = [...tree.shownWith(own, exported)]
      .filter((declaration) => !printed.has(declaration))
      .toSorted((a, b) => byText(a.name, b.name) || byText(textOf(a), textOf(b)));
    for (const declaration of reached) {
      printed.add(declaration);
      sections.push(`## ${declaration.name}: not exported\n${textOf(declaration)}`);
    }
    const head = `# ${specifier}\nGenerated: node checks/rules/api.mjs --write`;
    return /** @type {const} */ ([report, `${[head, ...sections].join("\n\n")}\n`]);
  });
  return new Map(reports);
}

/** @param {ApiName} name */
function kindOf({ declaration, isType }) {
  const kind = /\b(?:class|interface|type|function|const)\b/u.exec(textOf(declaration))?.[0];
  const isValue = declaration.statements.some((statement) => !statement.isType);
  return isValue && isType ? `type of a ${kind}` : kind;
}

/**
 * Returns a declaration without its comments. It keeps only the tags that restrict who may use a
 * member.
 * @param {Declaration} declaration
 */
function textOf({ statements }) {
  const texts = statements.map(({ text }) =>
    text
      .replaceAll(COMMENTS, (comment, at) => {
        const [tag] = /@(?:advanced|deprecated)\b/u.exec(comment) ?? [];
        return tag === undefined || at === 0 ? "\0" : `${tag} \0`;
      })
      .replaceAll(/\0 */gu, "")
      .replace(/^(?:export )?(?:declare )?/u, "")
      .replace(/^ *#private;\n/mu, "")
      // The compiler puts a long union on one line, where a diff would not show which alternative
      // is new.
      .replace(/^type .{100,}$/mu, (line) => line.replaceAll(" | ", "\n  | ")),
  );
  return texts.join("\n").replaceAll(/ +$/gmu, "");
}

/** @type {(a: string, b: string) => number} */
const byText = new Intl.Collator("en").compare;

/**
 * Refuses production code that takes a name of a folder `research/` from an `index.ts` or from a subpath of the library.
 *
 * oxlint refuses an import whose path has `research/`, but does not follow re-exports. `checks/layers.mjs` runs this check.
 * @module
 */
import { posix } from "node:path";
import { parseSync } from "oxc-parser";
import { isTest } from "./sources.mjs";

/** @typedef {import("./sources.mjs").Tree} Tree */
/** @typedef {import("./sources.mjs").Finding} Finding */

/**
 * @typedef {object} Use One name that a file takes from a module.
 * @property {string} specifier
 * @property {string | null} name `null` if it takes the whole module.
 * @property {number} start
 * @property {boolean} [isPassedOn]
 */

/** Files of the library that offer research code, or run it. */
const MAY_USE = /^(?:sim|entry)\/|\/research\//u;
const FOLDER_INDEX = /^[^/]+\/index\.ts$/u;

/**
 * @param {Tree} library
 * @param {Tree} tree The library itself, or a package that imports it.
 * @returns {Finding[]}
 */
export function checkResearch(library, tree = library) {
  const isLibrary = tree === library;
  const researchNamesOf = researchExportsOf(library);
  return [...tree].flatMap(([file, text]) => {
    if (isTest(file) || (isLibrary && MAY_USE.test(file))) return [];
    return usesOf(file, text).flatMap(({ specifier, name, start, isPassedOn }) => {
      if (!isLibrary && specifier.startsWith(".")) return [];
      // The file that takes the name from this index is judged.
      if (isLibrary && isPassedOn === true && FOLDER_INDEX.test(file)) return [];
      const offered = [...researchNamesOf(fileOf(file, specifier))];
      const taken = offered.filter((one) => name === null || one === name);
      if (taken.length === 0) return [];
      const message = `takes ${taken.join(", ")} of a folder research/; only tests, sim and the lab may. Move what production needs out of that folder`;
      return [{ file, line: text.slice(0, start).split("\n").length, rule: "research", message }];
    });
  });
}

/**
 * @param {string} file
 * @param {string} text
 * @returns {Use[]}
 */
function usesOf(file, text) {
  const { staticImports, staticExports, dynamicImports } = parseSync(file, text).module;
  return [
    ...staticImports.flatMap(({ moduleRequest: { value: specifier }, entries, start }) =>
      entries.map(({ importName: { name } }) => ({ specifier, name, start })),
    ),
    ...staticExports
      .flatMap(({ entries }) => entries)
      .flatMap(({ moduleRequest: from, importName: { name }, start }) =>
        from === null ? [] : [{ specifier: from.value, name, start, isPassedOn: true }],
      ),
    ...dynamicImports.map(({ moduleRequest: { start, end } }) => {
      return { specifier: text.slice(start + 1, end - 1), name: null, start };
    }),
  ];
}

/**
 * @param {Tree} library
 * @returns {(file: string) => ReadonlySet<string>} The exports of a file that come from a folder `research/`.
 */
function researchExportsOf(library) {
  /** @type {Map<string, Set<string>>} */
  const known = new Map();
  return function namesOf(file) {
    const earlier = known.get(file);
    if (earlier !== undefined) return earlier;
    /** @type {Set<string>} */
    const names = new Set();
    known.set(file, names);
    const text = library.get(file);
    if (text === undefined) return names;
    const exports = parseSync(file, text).module.staticExports.flatMap(({ entries }) => entries);
    for (const { moduleRequest: from, importName, exportName } of exports) {
      const theirs = from === null ? [] : [...namesOf(fileOf(file, from.value))];
      const taken = theirs.filter((name) => importName.name === null || name === importName.name);
      if (exportName.name === null) for (const name of taken) names.add(name);
      else if (taken.length > 0 || file.includes("/research/")) names.add(exportName.name);
    }
    return names;
  };
}

/**
 * The file of the library that an import means.
 * @param {string} from
 * @param {string} specifier
 */
function fileOf(from, specifier) {
  if (specifier.startsWith(".")) return posix.join(posix.dirname(from), specifier);
  if (specifier === "hearsay") return "entry/index.ts";
  return specifier.replace(/^hearsay\/(?<subpath>.+)$/u, "entry/$<subpath>.ts");
}

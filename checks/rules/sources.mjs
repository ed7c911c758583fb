/**
 * Reads the library's sources: which files exist, what each file imports, and which names it uses.
 *
 * It uses a real parser instead of regular expressions, so that a word in a comment, a string or a
 * property never counts, and no formatting can hide an import.
 * @module
 */
import { readFileSync, readdirSync, statSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";
import { parseSync, visitorKeys } from "oxc-parser";

/**
 * @typedef {Map<string, string>} Tree
 *   The text of each file, keyed by its path. Paths use "/" and are relative to the tree's root.
 * @typedef {{ specifier: string, line: number, isEager: boolean, isCall: boolean }} Import
 *   `isEager` is true if the module is loaded together with the file, which excludes type imports
 *   and `import("x")`. `isCall` is true for `import("x")`, even inside a type.
 * @typedef {{ file: string, line: number, rule: string, message: string }} Finding
 * @typedef {any} Node A node of the syntax tree.
 */

export const root = dirname(dirname(import.meta.dirname));

/**
 * Reads the sources of the package `hearsay`, with paths relative to `packages/`.
 * @returns {Tree}
 */
export function readLibrary() {
  return new Map(
    ["hearsay/src", "simulator/src"].flatMap((sources) => {
      const tree = readTree(join(root, "packages", sources));
      return Array.from(tree, ([path, text]) => [`${sources}/${path}`, text]);
    }),
  );
}

/**
 * @param {string} folder
 * @returns {Tree}
 */
export function readTree(folder) {
  /** @type {Tree} */
  const tree = new Map();
  for (const path of readdirSync(folder, { recursive: true, encoding: "utf8" }).toSorted()) {
    const full = join(folder, path);
    if (!path.endsWith(".ts") || !statSync(full).isFile()) continue;
    tree.set(relative(folder, full).split(sep).join("/"), readFileSync(full, "utf8"));
  }
  return tree;
}

/**
 * Whether a file is a test or test support. Such files are exempt from the rules for production
 * code.
 * @param {string} path
 * @returns {boolean}
 */
export function isTest(path) {
  return path.endsWith(".test.ts") || path.split("/").slice(0, -1).includes("test");
}

/**
 * Calls `see` for every node of a file, parents first.
 * @param {string} path
 * @param {string} text
 * @param {(node: Node, parent: Node, key: string, line: () => number) => void} see
 */
export function visit(path, text, see) {
  const { program, errors } = parseSync(path, text);
  const [error] = errors;
  if (error !== undefined) throw new Error(`${path} cannot be parsed: ${error.message}`);
  /** @type {(node: Node, parent: Node, key: string) => void} */
  const walk = (node, parent, key) => {
    see(node, parent, key, () => text.slice(0, node.start).split("\n").length);
    for (const childKey of visitorKeys[node.type] ?? []) {
      for (const child of [node[childKey]].flat()) if (child) walk(child, node, childKey);
    }
  };
  walk(program, null, "");
}

/**
 * Lists everything that a file imports, including type imports, re-exports and `import("x")`.
 * @param {string} path
 * @param {string} text
 * @returns {Import[]}
 */
export function importsOf(path, text) {
  /** @type {Import[]} */
  const imports = [];
  visit(path, text, (node, _parent, _key, line) => {
    const source = importing.has(node.type) ? node.source : null;
    if (source?.type !== "Literal") return;
    const isEager = eager.has(node.type) && (node.importKind ?? node.exportKind) !== "type";
    imports.push({ specifier: source.value, line: line(), isEager, isCall: !eager.has(node.type) });
  });
  return imports;
}

const eager = new Set(["ImportDeclaration", "ExportNamedDeclaration", "ExportAllDeclaration"]);
const importing = new Set([...eager, "ImportExpression", "TSImportType"]);

/**
 * Parses a declaration file to find what it declares, what it imports, and what it re-exports from
 * other files.
 * @module
 */
import { posix } from "node:path";
import { parseSync } from "oxc-parser";

/**
 * @typedef {import("@oxc-project/types").Statement | import("@oxc-project/types").Declaration} Node
 * @typedef {import("@oxc-project/types").ModuleExportName} Name
 *
 * @typedef {object} Declaration
 *   All statements that declare one name in one file, such as overloads, or a type and a value.
 * @property {string} name
 * @property {DeclarationFile} file
 * @property {boolean} isExported
 * @property {Statement[]} statements
 *
 * @typedef {object} Statement
 * @property {string} text The source text, including the preceding comment.
 * @property {boolean} isType
 * @property {Word[]} words The identifiers that may refer to other declarations, in source order.
 *
 * @typedef {object} Word
 * @property {number} at
 * @property {string} name
 *
 * @typedef {object} Link A reference to a name that another file exports.
 * @property {string} from
 * @property {string} name
 * @property {boolean} isType Whether the name is re-exported only as a type.
 *
 * @typedef {object} DeclarationFile
 * @property {string} path
 * @property {Map<string, Declaration>} declared
 * @property {Map<string, Link>} imported
 * @property {Map<string, Link>} exported The names that are re-exported from other files.
 * @property {string[]} everythingOf The files that are re-exported with `export *`.
 */

/**
 * @param {string} path
 * @param {string} source
 * @returns {DeclarationFile}
 */
export function readDeclarations(path, source) {
  const { program, comments } = parseSync(path, source, { lang: "dts" });
  /** @type {Map<string, Declaration>} */
  const declared = new Map();
  /** @type {Map<string, Link>} */
  const imported = new Map();
  /** @type {Map<string, Link>} */
  const exported = new Map();
  /** @type {string[]} */
  const everythingOf = [];
  const file = { path, declared, imported, exported, everythingOf };
  const resolve = (/** @type {string} */ specifier) => {
    return posix.join(posix.dirname(path), specifier).replace(/\.ts$/u, ".d.ts");
  };
  let end = 0;
  /**
   * Returns the comment between the previous node and this node, and advances `end` past this node.
   */
  const commentBefore = (/** @type {{ start: number, end: number }} */ node) => {
    const comment = comments.findLast((one) => one.start >= end && one.end <= node.start);
    ({ end } = node);
    return comment?.value.includes("@module") ? undefined : comment;
  };

  for (const node of program.body) {
    if (node.type === "ImportDeclaration") {
      const from = resolve(node.source.value);
      // Imports from other packages are not followed.
      for (const specifier of node.source.value.startsWith(".") ? node.specifiers : []) {
        if (specifier.type !== "ImportSpecifier") throw new Error(`${path}: import each by name`);
        const name = nameOf(specifier.imported);
        imported.set(specifier.local.name, { from, name, isType: false });
      }
    } else if (node.type === "ExportAllDeclaration") {
      everythingOf.push(resolve(node.source.value));
    } else if (node.type === "ExportNamedDeclaration" && node.source !== null) {
      const from = resolve(node.source.value);
      const isType = node.exportKind === "type";
      for (const { exported: name, local } of node.specifiers) {
        exported.set(nameOf(name), { from, name: nameOf(local), isType });
      }
    } else {
      const isDefault = node.type === "ExportDefaultDeclaration";
      const declaration = node.type === "ExportNamedDeclaration" ? node.declaration : node;
      // Skip `export {}`, which only marks the file as a module.
      if (declaration === null) continue;
      const start = commentBefore(node)?.start ?? node.start;
      const text = source.slice(start, node.end);
      const isType = /^TS(?:Interface|TypeAlias)Declaration$/u.test(declaration.type);
      const words = wordsOf(declaration, start);
      const isExported = isDefault || declaration !== node;
      for (const name of isDefault ? ["default"] : namesOf(declaration, path)) {
        const known = declared.get(name);
        const statements = [...(known?.statements ?? []), { text, isType, words }];
        declared.set(name, { name, file, isExported, statements });
      }
    }
    ({ end } = node);
  }
  return file;
}

/** @param {Name} name */
function nameOf(name) {
  return name.type === "Literal" ? name.value : name.name;
}

/**
 * @param {Node} node
 * @param {string} path
 * @returns {string[]}
 */
function namesOf(node, path) {
  if (node.type === "VariableDeclaration") {
    return node.declarations.map(({ id }) => ("name" in id ? id.name : ""));
  }
  if ("id" in node && node.id !== null && "name" in node.id) return [node.id.name];
  throw new Error(`${path}: expected a declaration with a name, got ${node.type}`);
}

/**
 * The keys under which a syntax tree holds property names. Unless they are computed, such names do
 * not refer to declarations.
 */
const PROPERTIES = new Set(["key", "label", "property"]);

/**
 * @param {unknown} node
 * @param {number} start
 * @returns {Word[]}
 */
function wordsOf(node, start) {
  if (typeof node !== "object" || node === null) return [];
  if (Array.isArray(node)) return node.flatMap((one) => wordsOf(one, start));
  const {
    type,
    name,
    start: at,
    computed,
  } = /** @type {Partial<Record<string, unknown>>} */ (node);
  const own =
    type === "Identifier" && typeof name === "string" && typeof at === "number"
      ? [{ at: at - start, name }]
      : [];
  const inner = Object.entries(node).flatMap(([key, value]) => {
    return PROPERTIES.has(key) && computed !== true ? [] : wordsOf(value, start);
  });
  return [...own, ...inner].sort((a, b) => a.at - b.at);
}

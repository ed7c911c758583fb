/**
 * Reads a declaration file: what it declares, what it imports, and what it exports of other files.
 * @module
 */
import { posix } from "node:path";
import { parseSync } from "rolldown/utils";

/**
 * @typedef {import("@oxc-project/types").Statement | import("@oxc-project/types").Declaration} Node
 * @typedef {import("@oxc-project/types").ModuleExportName} Name
 *
 * @typedef {object} Declaration All that declares one name in one file: overloads, or a type and a value.
 * @property {string} name
 * @property {DeclarationFile} file
 * @property {boolean} isExported
 * @property {Statement[]} statements
 *
 * @typedef {object} Statement
 * @property {string} text With the comment before it.
 * @property {boolean} isType
 * @property {Word[]} words Names that may be those of other declarations, in order.
 *
 * @typedef {object} Word
 * @property {number} at
 * @property {string} name
 *
 * @typedef {object} Link A name of another file.
 * @property {string} from
 * @property {string} name
 * @property {boolean} isType Whether it is passed on as a type alone.
 * @property {string} comment
 *
 * @typedef {object} DeclarationFile
 * @property {string} path
 * @property {Map<string, Declaration>} declared
 * @property {Map<string, Link>} imported
 * @property {Map<string, Link>} exported What it exports of other files.
 * @property {string[]} everythingOf Files of which it exports everything.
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
  /** The comment between the last thing and this one, which then is the last. */
  const commentBefore = (/** @type {{ start: number, end: number }} */ node) => {
    const comment = comments.findLast((one) => one.start >= end && one.end <= node.start);
    ({ end } = node);
    return comment?.value.includes("@module") === true ? undefined : comment;
  };

  for (const node of program.body) {
    if (node.type === "ImportDeclaration") {
      const from = resolve(node.source.value);
      for (const specifier of node.specifiers) {
        if (specifier.type !== "ImportSpecifier") throw new Error(`${path}: import each by name`);
        const name = nameOf(specifier.imported);
        imported.set(specifier.local.name, { from, name, isType: false, comment: "" });
      }
    } else if (node.type === "ExportAllDeclaration") {
      everythingOf.push(resolve(node.source.value));
    } else if (node.type === "ExportNamedDeclaration" && node.source !== null) {
      const from = resolve(node.source.value);
      end = node.start;
      for (const specifier of node.specifiers) {
        const note = commentBefore(specifier);
        const comment = note === undefined ? "" : source.slice(note.start, note.end);
        const isType = node.exportKind === "type";
        const link = { from, name: nameOf(specifier.local), isType, comment };
        exported.set(nameOf(specifier.exported), link);
      }
    } else {
      const declaration = node.type === "ExportNamedDeclaration" ? node.declaration : node;
      // `export {}` only makes a file a module.
      if (declaration === null) continue;
      const start = commentBefore(node)?.start ?? node.start;
      const text = source.slice(start, node.end);
      const isType = /^TS(?:Interface|TypeAlias)Declaration$/u.test(declaration.type);
      const words = wordsOf(declaration, start);
      const isExported = declaration !== node;
      for (const name of namesOf(declaration, path)) {
        const known = declared.get(name);
        if (known !== undefined) known.statements.push({ text, isType, words });
        else declared.set(name, { name, file, isExported, statements: [{ text, isType, words }] });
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

/** Where a syntax tree has names of properties, not of declarations, unless they are computed. */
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

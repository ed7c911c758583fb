/**
 * Parses a declaration file to find what it declares, what it imports, and what it re-exports from
 * other files.
 *
 * In an entry point, a `@tier NAME` comment sets the tier of all exports up to the next such
 * comment (docs/upgrading.md#api-stability).
 * @module
 */
import { posix } from "node:path";
import { parseSync } from "oxc-parser";

/**
 * @typedef {import("@oxc-project/types").Statement | import("@oxc-project/types").Declaration} Node
 * @typedef {import("@oxc-project/types").ModuleExportName} Name
 * @typedef {typeof TIERS[number]} Tier
 *
 * @typedef {object} Declaration
 *   All statements that declare one name in one file, such as overloads, or a type and a value.
 * @property {string} name
 * @property {DeclarationFile} file
 * @property {boolean} isExported
 * @property {Tier | undefined} tier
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
 * @property {boolean} isInternal Whether the identifier is inside a member marked `@internal`.
 *
 * @typedef {object} Link A reference to a name that another file exports.
 * @property {string} from
 * @property {string} name
 * @property {boolean} isType Whether the name is re-exported only as a type.
 * @property {string} comment
 * @property {Tier | undefined} [tier]
 *
 * @typedef {object} DeclarationFile
 * @property {string} path
 * @property {Map<string, Declaration>} declared
 * @property {Map<string, Link>} imported
 * @property {Map<string, Link>} exported The names that are re-exported from other files.
 * @property {string[]} everythingOf The files that are re-exported with `export *`.
 */

/** The stability tiers, from the most public to the least public. */
export const TIERS = /** @type {const} */ (["stable", "building-block", "internal", "private"]);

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
    return /@module|@tier/u.test(comment?.value ?? "") ? undefined : comment;
  };
  const internalStarts = new Set(
    comments
      .filter(({ value }) => /@internal\b/u.test(value))
      .map((comment) => comment.end + source.slice(comment.end).search(/\S/u)),
  );
  const headings = comments.filter(({ value }) => value.includes("@tier"));

  for (const node of program.body) {
    const tier = tierOf(headings.findLast((one) => one.end <= node.start)?.value, path);
    if (node.type === "ImportDeclaration") {
      const from = resolve(node.source.value);
      // Imports from other packages are not followed.
      for (const specifier of node.source.value.startsWith(".") ? node.specifiers : []) {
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
        const link = { from, name: nameOf(specifier.local), isType, comment, tier };
        exported.set(nameOf(specifier.exported), link);
      }
    } else {
      const isDefault = node.type === "ExportDefaultDeclaration";
      const declaration = node.type === "ExportNamedDeclaration" ? node.declaration : node;
      // Skip `export {}`, which only marks the file as a module.
      if (declaration === null) continue;
      const start = commentBefore(node)?.start ?? node.start;
      const text = source.slice(start, node.end);
      const isType = /^TS(?:Interface|TypeAlias)Declaration$/u.test(declaration.type);
      const words = wordsOf(declaration, start, internalStarts);
      const isExported = isDefault || declaration !== node;
      for (const name of isDefault ? ["default"] : namesOf(declaration, path)) {
        const known = declared.get(name);
        const statements = [...(known?.statements ?? []), { text, isType, words }];
        declared.set(name, { name, file, isExported, tier, statements });
      }
    }
    ({ end } = node);
  }
  return file;
}

/**
 * @param {string | undefined} heading
 * @param {string} path
 * @returns {Tier | undefined}
 */
function tierOf(heading, path) {
  if (heading === undefined) return undefined;
  const name = /@tier (?<name>\S*)/u.exec(heading)?.groups?.["name"];
  const tier = TIERS.find((one) => one === name);
  if (tier === undefined)
    throw new Error(`${path}: expected @tier ${TIERS.join(" or ")}, got ${name}`);
  return tier;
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
 * @param {ReadonlySet<unknown>} internalStarts The start offsets of members marked `@internal`.
 * @returns {Word[]}
 */
function wordsOf(node, start, internalStarts) {
  if (typeof node !== "object" || node === null) return [];
  if (Array.isArray(node)) return node.flatMap((one) => wordsOf(one, start, internalStarts));
  const {
    type,
    name,
    start: at,
    computed,
  } = /** @type {Partial<Record<string, unknown>>} */ (node);
  const own =
    type === "Identifier" && typeof name === "string" && typeof at === "number"
      ? [{ at: at - start, name, isInternal: false }]
      : [];
  const inner = Object.entries(node).flatMap(([key, value]) => {
    return PROPERTIES.has(key) && computed !== true ? [] : wordsOf(value, start, internalStarts);
  });
  const words = [...own, ...inner].sort((a, b) => a.at - b.at);
  if (internalStarts.has(at)) for (const word of words) word.isInternal = true;
  return words;
}

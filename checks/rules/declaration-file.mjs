/**
 * Reads a declaration file: what it declares, what it imports, and what it exports of other files.
 *
 * In an entry point, a comment `@tier NAME` gives its tier to all exports up to the next such comment (docs/upgrading.md#api-stability).
 * @module
 */
import { posix } from "node:path";
import { parseSync } from "oxc-parser";

/**
 * @typedef {import("@oxc-project/types").Statement | import("@oxc-project/types").Declaration} Node
 * @typedef {import("@oxc-project/types").ModuleExportName} Name
 * @typedef {typeof TIERS[number]} Tier
 *
 * @typedef {object} Declaration All that declares one name in one file: overloads, or a type and a value.
 * @property {string} name
 * @property {DeclarationFile} file
 * @property {boolean} isExported
 * @property {Tier | undefined} tier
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
 * @property {boolean} isInternal Whether it stands in a member that is marked `@internal`.
 *
 * @typedef {object} Link A name of another file.
 * @property {string} from
 * @property {string} name
 * @property {boolean} isType Whether it is passed on as a type alone.
 * @property {string} comment
 * @property {Tier | undefined} [tier]
 *
 * @typedef {object} DeclarationFile
 * @property {string} path
 * @property {Map<string, Declaration>} declared
 * @property {Map<string, Link>} imported
 * @property {Map<string, Link>} exported What it exports of other files.
 * @property {string[]} everythingOf Files of which it exports everything.
 */

/** The most public one first. */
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
  /** The comment between the last thing and this one, which then is the last. */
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
      // Names of other packages are not followed.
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
      // `export {}` only makes a file a module.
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

/** Where a syntax tree has names of properties, not of declarations, unless they are computed. */
const PROPERTIES = new Set(["key", "label", "property"]);

/**
 * @param {unknown} node
 * @param {number} start
 * @param {ReadonlySet<unknown>} internalStarts Where members begin that are marked `@internal`.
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

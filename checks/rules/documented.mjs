/**
 * Checks that every name which programs can import from the library has documentation, for editors
 * and for the API reference.
 *
 * This covers exported declarations, the methods and accessors of exported classes and interfaces,
 * and the properties of options. Usage: `node checks/rules/documented.mjs`. `npm run lint` also
 * runs this check.
 * @module
 */
import { posix } from "node:path";
import { parseSync } from "oxc-parser";
import { headerOf } from "./headers.mjs";
import { reportFindings } from "../gate/report.mjs";
import { readLibrary } from "./sources.mjs";

/** @typedef {import("./sources.mjs").Tree} Tree */
/** @typedef {import("./sources.mjs").Finding} Finding */
/** @typedef {import("./sources.mjs").Node} Node */
/**
 * @typedef {{
 *   program: Node, text: string, comments: readonly { start: number, end: number }[]
 * }} Parsed
 */

/**
 * Matches the types whose properties are options. Each option must document its meaning, unit and
 * default.
 */
const OPTIONS = /(?:Options|Config|Limits)$/u;

const METHODS = new Set(["MethodDefinition", "TSAbstractMethodDefinition", "TSMethodSignature"]);

/**
 * @param {Tree} tree The sources of the library.
 * @returns {Finding[]}
 */
export function checkDocumented(tree) {
  /** @type {Map<string, Parsed>} */
  const parsed = new Map();
  /** @type {(file: string) => Parsed} */
  const parse = (file) => {
    const known = parsed.get(file);
    if (known !== undefined) return known;
    const text = tree.get(file) ?? "";
    const { program, comments } = parseSync(file, text);
    const made = { program, text, comments: comments.filter(({ type }) => type === "Block") };
    parsed.set(file, made);
    return made;
  };
  /** @type {Map<string, Set<string>>} */
  const wanted = new Map();
  for (const file of tree.keys()) {
    if (/(?:^|\/)entry\/(?!internal\.ts)/u.test(file) && !file.endsWith(".test.ts"))
      collect(file, undefined, parse, wanted);
  }
  return [...wanted].flatMap(([file, names]) => undocumented(file, names, parse(file)));
}

/**
 * Follows exports to the files that declare them.
 * @param {string} file
 * @param {ReadonlySet<string> | undefined} names The exports to follow, or undefined for all.
 * @param {(file: string) => Parsed} parse
 * @param {Map<string, Set<string>>} wanted Receives the names, keyed by the file that declares
 * them.
 */
function collect(file, names, parse, wanted) {
  const { program } = parse(file);
  for (const node of program.body) {
    if (node.type === "ExportAllDeclaration") {
      collect(target(file, node), names, parse, wanted);
    } else if (node.type === "ExportNamedDeclaration" && node.source) {
      const listed = node.specifiers
        .filter(
          (/** @type {Node} */ { exported }) => names === undefined || names.has(exported.name),
        )
        .map((/** @type {Node} */ { local }) => local.name);
      if (listed.length > 0) collect(target(file, node), new Set(listed), parse, wanted);
    } else if (node.type === "ExportNamedDeclaration" && node.declaration) {
      for (const name of declaredNames(node.declaration)) {
        if (names !== undefined && !names.has(name)) continue;
        const known = wanted.get(file) ?? new Set();
        wanted.set(file, known.add(name));
      }
    }
  }
}

/**
 * @param {string} file
 * @param {Node} node
 */
function target(file, node) {
  return posix.join(posix.dirname(file), node.source.value);
}

/**
 * @param {Node} declaration
 * @returns {string[]}
 */
function declaredNames(declaration) {
  if (declaration.type !== "VariableDeclaration") return [declaration.id.name];
  return declaration.declarations.map((/** @type {Node} */ { id }) => id.name);
}

/**
 * @param {string} file
 * @param {ReadonlySet<string>} names
 * @param {Parsed} parsed
 * @returns {Finding[]}
 */
function undocumented(file, names, parsed) {
  const { program, text } = parsed;
  const { main, header } = headerOf(file, text);
  /** @type {Finding[]} */
  const findings = [];
  /** @type {Set<string>} The names already checked. Only the first overload needs documentation. */
  const seen = new Set();
  /** @type {(node: Node, name: string) => void} */
  const found = (node, name) => {
    const line = text.slice(0, node.start).split("\n").length;
    const message = `${name} can be imported and has no documentation; add a comment`;
    findings.push({ file, line, rule: "documented", message });
  };
  for (const node of program.body) {
    const { declaration } = node;
    if (node.type !== "ExportNamedDeclaration" || !declaration) continue;
    const name = declaredNames(declaration).find((one) => names.has(one));
    if (name === undefined || seen.has(name)) continue;
    seen.add(name);
    const comment = commentOf(node, parsed);
    if (comment === "" && (name !== main || header === "")) found(node, name);
    for (const member of membersOf(declaration)) {
      const key = member.key?.name;
      const isMethod = METHODS.has(member.type) && member.kind !== "constructor";
      const isOption = member.type === "TSPropertySignature" && OPTIONS.test(name);
      if (key === undefined || member.computed || seen.has(`${name}.${key}`)) continue;
      if (!(isMethod || isOption) || member.override || isHidden(member)) continue;
      seen.add(`${name}.${key}`);
      if (commentOf(member, parsed) === "" && !inherits(declaration))
        found(member, `${name}.${key}`);
    }
  }
  return findings;
}

/**
 * @param {Node} declaration
 * @returns {readonly Node[]}
 */
function membersOf({ type, body }) {
  return type === "ClassDeclaration" || type === "TSInterfaceDeclaration" ? body.body : [];
}

/** @param {Node} member */
function isHidden({ accessibility, key }) {
  return (
    accessibility === "private" || accessibility === "protected" || key.type === "PrivateIdentifier"
  );
}

/**
 * Whether the members of a class can inherit their documentation from a base class or an interface.
 * @param {Node} declaration
 */
function inherits({ type, implements: contracts = [], superClass }) {
  return type === "ClassDeclaration" && (contracts.length > 0 || Boolean(superClass));
}

/**
 * Returns the doc comment directly before a node. The result is empty if there is none, or if the
 * comment is the file header.
 * @param {Node} node
 * @param {Parsed} parsed
 */
function commentOf({ start }, { text, comments }) {
  const last = comments.findLast(({ end }) => end <= start);
  if (last === undefined || text.slice(last.end, start).trim() !== "") return "";
  const comment = text.slice(last.start, last.end);
  return comment.startsWith("/**") && !comment.includes("@module") ? comment : "";
}

if (import.meta.main) {
  const tree = readLibrary();
  reportFindings("documentation", tree.size, checkDocumented(tree), "packages");
}

/**
 * Finds the banned constructs that oxlint cannot detect in the core folders: the `**` operator,
 * whose result differs between engines in the last bit, and code that hides a global from the
 * linter. .oxlintrc.json lists the banned globals. Usage: `node checks/rules/banned.mjs`.
 * @module
 */
import { reportFindings, runsAs } from "../gate/report.mjs";
import { isTest, readLibrary, visit } from "./sources.mjs";

/** @typedef {import("./sources.mjs").Tree} Tree */
/** @typedef {import("./sources.mjs").Finding} Finding */
/** @typedef {import("./sources.mjs").Node} Node */

/**
 * @param {Tree} tree
 * @returns {Finding[]}
 */
export function checkBanned(tree) {
  /** @type {Finding[]} */
  const findings = [];
  for (const [file, text] of tree) {
    if (!isCore(file)) continue;
    visit(file, text, (node, parent, _key, line) => {
      const message = judge(node, parent, file);
      if (message !== null) findings.push({ file, line: line(), rule: "banned", message });
    });
  }
  return findings;
}

/**
 * Whether a file must compile without host APIs. That applies to all sources except those in
 * platform/ and the entry point that uses them.
 * @param {string} file
 */
function isCore(file) {
  return !isTest(file) && !/^hearsay\/src\/(?:.+\/platform\/|entry\/index\.ts$)/u.test(file);
}

/**
 * @param {Node} node
 * @param {Node} parent
 * @param {string} file
 * @returns {string | null}
 */
function judge({ type, operator, name, id, declare }, parent, file) {
  if (operator === "**" || operator === "**=")
    return "`**` is inexact; use the functions in core/kernel/";
  if (type === "Identifier" && name === "Math") {
    const isByName = parent.type === "MemberExpression" && !parent.computed;
    return isByName ? null : "Math is used as a value; call its members by name";
  }
  const isDeclared =
    type === "VariableDeclarator" ? parent.declare : type === "TSDeclareFunction" && declare;
  // There are two exceptions. `brand` exists only as a type, and host-turns.ts needs the host to
  // tell when the promises of a simulated program have settled.
  if (!isDeclared || id.name === "brand" || file.endsWith("/host-turns.ts")) return null;
  return `declares the global ${id.name}; only platform/ touches the host`;
}

if (runsAs(import.meta.url)) {
  const tree = readLibrary();
  const cores = [...tree.keys()].filter(isCore).length;
  reportFindings("banned tokens", cores, checkBanned(tree), "packages");
}

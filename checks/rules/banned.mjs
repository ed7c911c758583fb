/**
 * Finds the banned constructs that oxlint cannot detect in the core folders: the `**` operator,
 * whose result differs between engines in the last bit, and code that hides a global from the
 * linter. .oxlintrc.json lists the banned globals. In all packages, it also finds `instanceof` with
 * a class of bytes. Usage: `node checks/rules/banned.mjs`.
 * @module
 */
import { join } from "node:path";
import { reportFindings } from "../gate/report.mjs";
import { isTest, readLibrary, readTree, visit } from "./sources.mjs";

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
    if (isTest(file) || !(isCore(file) || text.includes("instanceof"))) continue;
    visit(file, text, (node, parent, _key, line) => {
      const message = judgeInstanceof(node) ?? (isCore(file) ? judge(node, parent, file) : null);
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
  return (
    !isTest(file) &&
    !/^(?:hearsay\/src\/(?:.+\/platform\/|entry\/index\.ts$)|(?:adapters|agent)\/)/u.test(file)
  );
}

/**
 * @param {Node} node
 * @returns {string | null}
 */
function judgeInstanceof({ operator, right }) {
  if (operator !== "instanceof" || !/^(?:Uint8Array|(?:Array)?Buffer)$/u.test(right.name))
    return null;
  return "`instanceof` fails for bytes of another realm; use isBytes or viewOfBytes";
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

if (import.meta.main) {
  const tree = readLibrary();
  for (const sources of ["adapters/src", "agent/src"]) {
    for (const [path, text] of readTree(join(import.meta.dirname, "../../packages", sources)))
      tree.set(`${sources}/${path}`, text);
  }
  const count = [...tree.keys()].filter((file) => !isTest(file)).length;
  reportFindings("banned tokens", count, checkBanned(tree), "packages");
}

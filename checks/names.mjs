/**
 * Checks that each name has one meaning: no two files of a package export something different under
 * the same name.
 *
 * An alias, `export { Row as OldRow } from "./row.ts"`, does not count. Run it: `node
 * checks/names.mjs`.
 * @module
 */
import { join } from "node:path";
import { reportFindings, runsAs } from "./report.mjs";
import { isTest, readLibrary, readTree, root, visit } from "./sources.mjs";

/** @typedef {import("./sources.mjs").Tree} Tree */
/** @typedef {import("./sources.mjs").Finding} Finding */
/** @typedef {import("./sources.mjs").Node} Node */

const packages = ["terminal", "lab", "agent", "adapters"];

/**
 * @param {Tree} tree
 * @returns {Finding[]}
 */
export function checkNames(tree) {
  /** @type {Map<string, string>} */
  const homes = new Map();
  /** @type {Finding[]} */
  const findings = [];
  for (const [file, text] of tree) {
    if (isTest(file)) continue;
    visit(file, text, (node, parent, _key, line) => {
      if (parent?.type !== "ExportNamedDeclaration") return;
      for (const name of declared(node)) {
        const home = homes.get(name) ?? file;
        homes.set(name, home);
        if (home === file) continue;
        const message = `exports ${name}, and so does ${home}: give one of them a name of its own, or let both use one`;
        findings.push({ file, line: line(), rule: "double-name", message });
      }
    });
  }
  return findings;
}

/**
 * What a statement behind `export` declares.
 * @param {Node} node
 * @returns {string[]}
 */
function declared({ type, id, declarations }) {
  if (type === "VariableDeclaration") {
    return declarations.map((/** @type {Node} */ { id: { name } }) => name);
  }
  return type !== "ExportSpecifier" && id?.type === "Identifier" ? [id.name] : [];
}

if (runsAs(import.meta.url)) {
  const library = readLibrary();
  let files = library.size;
  const findings = checkNames(library).map((finding) => {
    return Object.assign(finding, { file: `packages/${finding.file}` });
  });
  for (const name of packages) {
    const sources = `packages/${name}/src`;
    const tree = readTree(join(root, sources));
    files += tree.size;
    for (const finding of checkNames(tree)) {
      findings.push({ ...finding, file: `${sources}/${finding.file}` });
    }
  }
  reportFindings("names", files, findings);
}

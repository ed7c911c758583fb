/**
 * Finds code in the gate's tests, checks and examples that depends on real timing: fixed sleeps,
 * and polls that give up too early.
 *
 * A sleep in a loop that waits for a condition is a poll, and is allowed. So is a timer below a
 * comment that begins with `Real time:` and explains why no delay can fail the test. Files named
 * `x.nightly.test.ts` are not checked. In a file whose timers run on simulated machines, a comment
 * that begins with `Virtual timers:` allows all timers. Usage: `node checks/rules/waits.mjs`.
 * @module
 */
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { PATIENCE_MS } from "../../scripts/gate.mjs";
import { reportFindings } from "../gate/report.mjs";
import { isTest, root, visit } from "./sources.mjs";

/** @typedef {import("./sources.mjs").Tree} Tree */
/** @typedef {import("./sources.mjs").Finding} Finding */
/** @typedef {import("./sources.mjs").Node} Node */

const FOLDERS = ["packages", "interop", "fuzz", "checks", "examples"];
const NOT_SOURCES = new Set(["node_modules", "build", "dist", "baselines"]);

const SLEEP =
  "wait for a condition or a later message, or use VirtualCluster; " +
  'if no delay can fail the test, say why in a comment "Real time: …"';
const POLL = `gives up before ${PATIENCE_MS} ms; leave the bound out, or write promptly(ms)`;

/**
 * @param {Tree} tree The files, with paths relative to the repository root.
 * @returns {Finding[]}
 */
export function checkWaits(tree) {
  return [...tree].flatMap(([file, text]) => (isExamined(file) ? findingsIn(file, text) : []));
}

/** @param {string} file */
function isExamined(file) {
  if (file.endsWith(".nightly.test.ts")) return false;
  return isTest(file) || /^(?:checks|examples)\//u.test(file);
}

/**
 * @param {string} file
 * @param {string} text
 * @returns {Finding[]}
 */
function findingsIn(file, text) {
  /** @type {Map<Node, Node>} */
  const parents = new Map();
  /** @type {Map<string, Node>} */
  const constants = new Map();
  const timers = new Set(["setTimeout", "globalThis.setTimeout", "scheduler.wait"]);
  /** @type {{ call: Node, line: () => number }[]} */
  const calls = [];
  visit(file, text, (node, parent, _key, line) => {
    parents.set(node, parent);
    if (node.type === "CallExpression") calls.push({ call: node, line });
    if (node.type === "VariableDeclarator" && node.init) constants.set(node.id.name, node.init);
    if (node.type === "ImportSpecifier" && node.imported.name === "setTimeout") {
      timers.add(node.local.name);
    }
  });
  const lines = text.split("\n");
  if (/^\s*(?:\/\/|\/?\*+) Virtual timers: \S/mu.test(text)) timers.clear();
  return calls.flatMap(({ call, line }) => {
    const called = text.slice(call.callee.start, call.callee.end);
    if (timers.has(called) && !isInPoll(call, parents) && !isExplained(lines, line())) {
      return [{ file, line: line(), rule: "fixed-sleep", message: SLEEP }];
    }
    if (isPoll(call) && isTest(file) && boundOf(call.arguments[1], constants) < PATIENCE_MS) {
      return [{ file, line: line(), rule: "short-poll", message: POLL }];
    }
    return [];
  });
}

/**
 * Whether a call polls in real time and takes its timeout as the second argument. `cluster.until`
 * does not count, because it waits in virtual time. Neither does `until(what, ms, holds)` in
 * `interop/`, which calls `promptly` itself.
 * @param {Node} call
 */
function isPoll({ callee, arguments: given }) {
  if (callee.name === "until") return given.length === 2;
  return ["poll", "waitFor", "waitUntil", "shows"].includes(callee.property?.name);
}

/**
 * Whether the innermost loop around a timer ends on a condition, and not after a fixed number of
 * iterations.
 * @param {Node} call
 * @param {ReadonlyMap<Node, Node>} parents
 */
function isInPoll(call, parents) {
  for (let node = call; node; node = parents.get(node)) {
    if (node.type === "WhileStatement" || node.type === "DoWhileStatement") return true;
    if (node.type.startsWith("For")) return node.type === "ForStatement" && node.init === null;
  }
  return false;
}

/**
 * Whether the comment directly above a line justifies the use of real time.
 * @param {readonly string[]} lines
 * @param {number} line The line number, starting at 1.
 */
function isExplained(lines, line) {
  const above = lines.slice(0, line - 1).toReversed();
  const end = above.findIndex((text) => !/^\s*(?:\/\/|\/?\*)/u.test(text));
  return above.slice(0, end === -1 ? undefined : end).some((text) => /Real time: \S/u.test(text));
}

/**
 * Reads a timeout in ms from an argument such as `5000` or `{ timeout: 5000 }`, or from a constant
 * in the same file that has such a value.
 * @param {Node | undefined} node
 * @param {ReadonlyMap<string, Node>} constants
 * @returns {number} The timeout, or Infinity for any other argument.
 */
function boundOf(node, constants) {
  const known = node?.type === "Identifier" ? constants.get(node.name) : node;
  if (known?.type === "Literal" && typeof known.value === "number") return known.value;
  if (known?.type !== "ObjectExpression") return Infinity;
  const bound = known.properties.find((/** @type {Node} */ { key }) => key?.name === "timeout");
  return boundOf(bound?.value, constants);
}

/**
 * @param {string} folder A path relative to the repository root.
 * @returns {string[]}
 */
function sourcesIn(folder) {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (entry.isDirectory()) return NOT_SOURCES.has(entry.name) ? [] : sourcesIn(path);
    return /\.(?:ts|mjs)$/u.test(path) ? [path] : [];
  });
}

if (import.meta.main) {
  const files = FOLDERS.flatMap(sourcesIn).filter(isExamined);
  const tree = new Map(files.map((file) => [file, readFileSync(join(root, file), "utf8")]));
  reportFindings("waits", files.length, checkWaits(tree));
}

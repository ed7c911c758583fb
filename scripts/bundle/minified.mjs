/**
 * Minifies code, but keeps stack traces readable: classes, functions and methods keep their names,
 * and each statement has a line of its own, because Node prints the whole line of an uncaught error.
 * @module
 */
import { minify, parseSync } from "rolldown/utils";

/** Takes the place of `#` before the names of methods, which the minifier would shorten. */
const METHOD = "METHOD_";

/**
 * @param {string} file Its name, for errors.
 * @param {string} code
 * @param {boolean} module
 * @returns {Promise<string>}
 */
export async function minified(file, code, module) {
  if (code.includes(METHOD)) throw new Error(`${file}: no name may contain ${METHOD}`);
  const methods = privateMethods(parse(file, code));
  const marked = code.replaceAll(/#(?<name>\w+)/gu, (whole, /** @type {string} */ name) =>
    methods.has(name) ? METHOD + name : whole,
  );
  const keepNames = { class: true, function: true };
  const result = await minify(file, marked, {
    module,
    compress: { keepNames },
    mangle: { keepNames, toplevel: true },
  });
  if (result.errors.length > 0) throw new Error(`${file}: ${result.errors[0]?.message}`);
  const small = inAscii(result.code.replaceAll(METHOD, "#"));
  const cuts = [0, ...statements(parse(file, small))];
  return cuts.map((start, i) => small.slice(start, cuts[i + 1])).join("\n");
}

/**
 * With one character beyond Latin-1, V8 decodes a whole file slowly and stores it in two bytes a character.
 * @param {string} code
 */
function inAscii(code) {
  return code.replaceAll(/\P{ASCII}/gu, (character) => {
    const units = character.split("").map((unit) => unit.charCodeAt(0).toString(16));
    return units.map((hex) => `\\u${hex.padStart(4, "0")}`).join("");
  });
}

/**
 * @param {string} file
 * @param {string} code
 * @returns {object} The syntax tree.
 * @throws Error if the code is not valid, such as for two private names that became one
 */
function parse(file, code) {
  const { program, errors } = parseSync(file, code);
  if (errors.length > 0) throw new Error(`${file}: ${errors[0]?.message}`);
  return program;
}

/** @param {object} program */
function privateMethods(program) {
  const names = new Set();
  for (const node of nodesOf(program)) {
    if (!("type" in node && node.type === "MethodDefinition" && "key" in node)) continue;
    const { type, name } = /** @type {{ type: string, name?: string }} */ (node.key);
    if (type === "PrivateIdentifier") names.add(name);
  }
  return names;
}

/**
 * Where statements, methods and fields begin.
 * @param {object} program
 * @returns {number[]}
 */
function statements(program) {
  const starts = nodesOf(program).flatMap((node) => {
    if (!("body" in node && Array.isArray(node.body))) return [];
    return node.body.map((/** @type {{ start: number }} */ { start }) => start);
  });
  return starts.sort((a, b) => a - b);
}

/**
 * @param {object} node
 * @returns {object[]} The node and all that are in it.
 */
function nodesOf(node) {
  const found = [node];
  // An array grows while it is walked.
  for (const one of found) {
    for (const inner of Object.values(one)) {
      if (typeof inner === "object" && inner !== null) found.push(inner);
    }
  }
  return found;
}

/**
 * Lists what the modules of a built library export, for `baselines/exports.json`. These aspects are
 * recorded for each module:
 *
 * - `values`: the names of the exported values.
 * - `parameters TYPE`: the number of type parameters that the type takes.
 * - `words TYPE`: all strings of a union of string literals, such as `ErrorCode` or
 *   `HearsayEvent["type"]`.
 * - `members TYPE`: the names of the type's methods and fields. Nested option groups are listed
 *   too, for example as `NodeOptions.requests`. The baseline of 0.1 recorded no members, so they
 *   start at 0.2.
 * @module
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

/** Matches the files of our packages, but not those of their nested dependencies. */
const OURS = /\/node_modules\/@?hearsay\/(?!.*node_modules)/u;

/**
 * @param {string} library The folder of the installed package.
 * @param {any} ts TypeScript's API.
 * @returns {Promise<import("./lists.mjs").Offer>} The exports, keyed by module name.
 */
export async function exportsOf(library, ts) {
  const manifest = JSON.parse(readFileSync(join(library, "package.json"), "utf8"));
  const modules = Object.entries(manifest.exports).flatMap(([path, conditions]) => {
    const code = codeOf(conditions);
    if (!code.endsWith(".js")) return [];
    const file = join(library, conditions.types ?? code.replace(/\.js$/u, ".d.ts"));
    return [{ name: manifest.name + path.slice(1), file, code: join(library, code) }];
  });
  const program = ts.createProgram(
    modules.map(({ file }) => file),
    {
      module: ts.ModuleKind.NodeNext,
      moduleResolution: ts.ModuleResolutionKind.NodeNext,
      target: ts.ScriptTarget.ESNext,
      strict: true,
      types: [],
    },
  );
  const checker = program.getTypeChecker();
  const listed = modules.map(async ({ name, file, code }) => {
    const module = checker.getSymbolAtLocation(program.getSourceFile(file));
    /** @type {any[]} */
    const symbols = checker.getExportsOfModule(module);
    const types = symbols.flatMap((symbol) => {
      const isAlias = (symbol.flags & ts.SymbolFlags.Alias) !== 0;
      const origin = isAlias ? checker.getAliasedSymbol(symbol) : symbol;
      return (origin.flags & ts.SymbolFlags.Type) === 0 ? [] : [{ name: symbol.name, origin }];
    });
    // Import the module to find its values, because the compiler reports a class as a value even if
    // only its type is exported.
    const values = Object.keys(await import(pathToFileURL(code).href));
    const exported = {
      values: values.toSorted(),
      ...byName(
        "parameters",
        types.map(({ name: type, origin }) => [type, [`${parametersOf(origin)}`]]),
      ),
      ...byName(
        "words",
        types.flatMap(({ name: type, origin }) => wordsOf(type, origin, checker)),
      ),
      ...byName(
        "members",
        types.flatMap(({ name: type, origin }) =>
          membersOf(type, checker.getDeclaredTypeOfSymbol(origin), checker, ts),
        ),
      ),
    };
    return /** @type {const} */ ([name, exported]);
  });
  return Object.fromEntries(await Promise.all(listed));
}

/**
 * The file that `import` loads.
 * @param {any} conditions An entry of `exports` in a manifest.
 * @returns {string}
 */
function codeOf(conditions) {
  return typeof conditions === "string"
    ? conditions
    : codeOf(conditions.import ?? conditions.default);
}

/**
 * Lists the public members of a type that our packages declare. For a union, it lists the members
 * of all alternatives.
 * @param {string} path
 * @param {any} type
 * @param {any} checker
 * @param {any} ts
 * @returns {[string, string[]][]}
 */
function membersOf(path, type, checker, ts) {
  // The members of a conditional type depend on its arguments.
  if ((type.flags & ts.TypeFlags.Conditional) !== 0) return [];
  const isPublic = (/** @type {any} */ node) =>
    OURS.test(node.getSourceFile().fileName) &&
    (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier) === 0;
  /** @type {any[]} */
  const members = (type.isUnion() ? type.types : [type])
    .flatMap((/** @type {any} */ choice) => checker.getPropertiesOfType(choice))
    .filter((/** @type {any} */ { name }) => /^[a-z]\w*$/iu.test(name))
    .filter((/** @type {any} */ { declarations }) => declarations?.every(isPublic) === true);
  if (members.length === 0) return [];
  const hasGroups = /^\w*Options(?:\.\w+){0,2}$/u.test(path);
  const groups = (hasGroups ? members : []).flatMap((member) =>
    membersOf(`${path}.${member.name}`, checker.getTypeOfSymbol(member), checker, ts),
  );
  return [[path, [...new Set(members.map(({ name }) => name))].toSorted()], ...groups];
}

/**
 * @param {any} symbol
 * @returns {number}
 */
function parametersOf({ declarations }) {
  const generic = declarations.find((/** @type {any} */ node) => node.typeParameters);
  return generic?.typeParameters.length ?? 0;
}

/**
 * @param {string} name
 * @param {any} symbol
 * @param {any} checker
 * @returns {[string, string[]][]}
 */
function wordsOf(name, symbol, checker) {
  if (parametersOf(symbol) > 0) return [];
  const type = checker.getDeclaredTypeOfSymbol(symbol);
  const tag = type.isUnion() ? type.getProperty("type") : undefined;
  const choice = tag === undefined ? type : checker.getTypeOfSymbol(tag);
  const words = (choice.isUnion() ? choice.types : [choice]).map(
    (/** @type {any} */ one) => one.value,
  );
  const isWords = words.every((/** @type {unknown} */ word) => typeof word === "string");
  return isWords ? [[tag === undefined ? name : `${name}["type"]`, words.toSorted()]] : [];
}

/**
 * @param {string} kind
 * @param {[string, string[]][]} types
 */
function byName(kind, types) {
  const sorted = types.toSorted(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(sorted.map(([type, entries]) => [`${kind} ${type}`, entries]));
}

/**
 * Promise: everything that any earlier version exported can still be loaded with `import`, with
 * `require`, and as a type.
 * @module
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, run } from "../gate/programs.mjs";
import { root } from "../rules/sources.mjs";
import { entriesOf, readList, withVersions } from "./lists.mjs";

/** @typedef {import("./lists.mjs").List} List `exported.mjs` describes the aspects in this list. */

/** The timeout for a program that hangs. */
const BOUND_MS = 300_000;

/**
 * The saved state of a state machine is opaque: only `restore` in the same build reads it. The
 * names of these types must stay compatible, but their fields may change.
 */
const OPAQUE = /^Saved[A-Z]/u;

/**
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {import("./baseline.mjs").Assertions} assertions
 */
export async function checkExports({ work }, assertions) {
  const promised = readList("exports");
  for (const [how, file, load] of /** @type {const} */ ([
    ["import", "values.mjs", "(specifier) => import(specifier)"],
    ["require", "values.cjs", "require"],
  ])) {
    writeFileSync(join(work, file), valuesProgram(promised, load));
    const outcome = await run(process.execPath, [file], { cwd: work, timeoutMs: BOUND_MS });
    /** @type {Record<string, string[]>} */
    const missing = outcome.code === 0 ? JSON.parse(outcome.stdout) : {};
    for (const [specifier, { values }] of Object.entries(promised)) {
      assertions.that(
        missing[specifier]?.length === 0,
        `\`${how}\` finds in ${specifier} every value of earlier versions`,
        withVersions(missing[specifier] ?? [describe(outcome)], values),
      );
    }
  }
  await checkTypes(promised, work, assertions);
}

/**
 * Generates a program that prints the values that are missing from each module. If a module cannot
 * be loaded, the program prints the error instead.
 * @param {List} promised
 * @param {string} load
 */
function valuesProgram(promised, load) {
  const values = Object.entries(promised).map(([specifier, exports]) => [
    specifier,
    entriesOf(exports["values"]),
  ]);
  return `const load = ${load};
const missing = {};
const check = async () => {
  for (const [specifier, names] of ${JSON.stringify(values)}) {
    try {
      const found = await load(specifier);
      // The default export of a CommonJS module is the object that require returns.
      const isDefault = names.includes("default") && (await import(specifier)).default === found;
      missing[specifier] = names.filter((name) => found[name] === undefined && !(isDefault && name === "default"));
    } catch (error) {
      missing[specifier] = [String(error)];
    }
  }
  console.log(JSON.stringify(missing));
};
check();
`;
}

/**
 * @param {List} promised
 * @param {string} work
 * @param {import("./baseline.mjs").Assertions} assertions
 */
async function checkTypes(promised, work, assertions) {
  const files = Object.entries(promised).map(([specifier, exports], index) => {
    const file = `types${index}.ts`;
    writeFileSync(join(work, file), typesProgram(specifier, exports));
    return { file, specifier };
  });
  const typeRoots = [join(root, "node_modules", "@types")];
  const compilerOptions = {
    strict: true,
    noEmit: true,
    skipLibCheck: true,
    target: "ES2022",
    lib: ["ES2023", "ESNext.Disposable"],
    module: "nodenext",
    types: ["node"],
    typeRoots,
  };
  writeFileSync(join(work, "tsconfig.json"), JSON.stringify({ compilerOptions }));
  const compiler = join(root, "node_modules", "typescript", "bin", "tsc");
  const outcome = await run(process.execPath, [compiler, "-p", "."], {
    cwd: work,
    timeoutMs: BOUND_MS,
  });
  const errors = outcome.stdout.split("\n").filter((line) => line.includes("error TS"));
  const isSilent = outcome.code !== 0 && errors.length === 0;
  for (const { file, specifier } of files) {
    const own = errors.filter((line) => line.startsWith(`${file}(`) || !line.startsWith("types"));
    assertions.that(
      own.length === 0 && !isSilent,
      `every type of ${specifier} is there, with its parameters and members`,
      isSilent ? describe(outcome) : own.join("\n"),
    );
  }
}

/**
 * Generates a program that uses every type with each number of type parameters, each string literal
 * and each member that the type has ever had.
 * @param {string} specifier
 * @param {List[string]} aspects
 */
function typesProgram(specifier, aspects) {
  const usesOf = (/** @type {string} */ type) =>
    entriesOf(aspects[`parameters ${type}`]).map((count) => {
      const given = Array.from({ length: Number(count) }, () => "any").join(", ");
      return `entry.${type}${given && `<${given}>`}`;
    });
  const types = Object.entries(aspects).flatMap(([aspect, byVersion]) => {
    const [kind, path = ""] = aspect.split(" ");
    if (kind === "parameters") return usesOf(path);
    if (kind === "values" || (kind === "members" && OPAQUE.test(path))) return [];
    const [type = "", ...groups] = path.split(".");
    const keysOf = (/** @type {string} */ use) =>
      `Keys<${groups.reduce((outer, group) => `At<${outer}, "${group}">`, use)}>`;
    const offered = kind === "words" ? [`entry.${path}`] : usesOf(type).map(keysOf);
    return Object.entries(byVersion).flatMap(([version, names]) => {
      const all = names.map((name) => JSON.stringify(name)).join(" | ");
      // This makes the compiler's error show the path, the missing name and the version that
      // introduced it.
      return offered.map(
        (has) => `Missing<\`${path}.\${Exclude<${all}, ${has}>} (since ${version})\`>`,
      );
    });
  });
  return `import type * as entry from "${specifier}";
type Keys<T> = T extends unknown ? keyof T : never;
type At<T, Key> = T extends unknown ? T[Key & keyof T] : never;
type Missing<T extends never> = T;
${types.map((type, index) => `export type Use${index} = ${type};\n`).join("")}`;
}

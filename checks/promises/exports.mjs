/**
 * Promise: what could be imported from the baseline can be imported today, by `import`, by `require`, and as a type.
 * @module
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, run } from "../programs.mjs";
import { root } from "../sources.mjs";
import { readJson } from "./baseline.mjs";

/** @typedef {import("./exported.mjs").Exports} Exports */

/** For a program that hangs. */
const BOUND_MS = 300_000;

/**
 * The saved state of a machine is opaque: only `restore` of the same build reads it. The names of these types are a promise, and
 * their fields are not.
 */
const OPAQUE = /^Saved[A-Z]/u;

/**
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {import("./baseline.mjs").Assertions} assertions
 */
export async function checkExports({ name, folder, work }, assertions) {
  /** @type {Record<string, Exports>} */
  const promised = readJson(folder, "exports.json");
  for (const [how, file, load] of /** @type {const} */ ([
    ["import", "values.mjs", "(specifier) => import(specifier)"],
    ["require", "values.cjs", "require"],
  ])) {
    writeFileSync(join(work, file), valuesProgram(promised, load));
    const outcome = await run(process.execPath, [file], { cwd: work, timeoutMs: BOUND_MS });
    /** @type {Record<string, string[]>} */
    const missing = outcome.code === 0 ? JSON.parse(outcome.stdout) : {};
    for (const specifier of Object.keys(promised)) {
      assertions.that(
        missing[specifier]?.length === 0,
        `\`${how}\` finds in ${specifier} every value of ${name}`,
        missing[specifier]?.join(", ") ?? describe(outcome),
      );
    }
  }
  await checkTypes(name, promised, work, assertions);
}

/**
 * A program that prints which values each module lacks; a module that cannot be loaded lacks all of them.
 * @param {Record<string, Exports>} promised
 * @param {string} load
 */
function valuesProgram(promised, load) {
  const values = Object.entries(promised).map(([specifier, exports]) => [
    specifier,
    exports.values,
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
 * @param {string} name
 * @param {Record<string, Exports>} promised
 * @param {string} work
 * @param {import("./baseline.mjs").Assertions} assertions
 */
async function checkTypes(name, promised, work, assertions) {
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
      `every type of ${specifier} in ${name} is there, with its parameters and members`,
      isSilent ? describe(outcome) : own.join("\n"),
    );
  }
}

/**
 * Uses every type once, each word that a type allowed, and each member that it had.
 * @param {string} specifier
 * @param {Exports} exports
 */
function typesProgram(specifier, { types, words, members = {} }) {
  const uses = Object.entries(types).map(([type, parameters]) => {
    const given = Array.from({ length: parameters }, () => "any").join(", ");
    return `export type Use${type} = entry.${type}${given && `<${given}>`};\n`;
  });
  const spoken = Object.entries(words).map(([type, allowed], index) => {
    return `export const words${index}: readonly entry.${type}[] = ${JSON.stringify(allowed)};\n`;
  });
  const promised = Object.entries(members).filter(([path]) => !OPAQUE.test(path));
  const named = promised.map(([path, names], index) => {
    const [type, ...groups] = path.split(".");
    const holder = groups.reduce((outer, group) => `At<${outer}, "${group}">`, `Use${type}`);
    const all = names.split(" ").map((member) => `"${member}"`);
    // The compiler's message then has the path and what is missing.
    const missing = `\`${path}.\${Exclude<${all.join(" | ")}, Keys<${holder}>>}\``;
    return `export type Members${index} = Missing<${missing}>;\n`;
  });
  return `import type * as entry from "${specifier}";
type Keys<T> = T extends unknown ? keyof T : never;
type At<T, Key> = T extends unknown ? T[Key & keyof T] : never;
type Missing<T extends never> = T;
${[...uses, ...spoken, ...named].join("")}`;
}

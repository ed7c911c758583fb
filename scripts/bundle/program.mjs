/**
 * Bundles a package of commands: all files in one folder, minified, with the private package @hearsay/terminal inside.
 * @module
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { join } from "node:path";
import { rolldown } from "rolldown";
import { root } from "../bootstrap.mjs";
import { isFresh } from "./freshness.mjs";
import { compilerStamps, libraryModules } from "./library.mjs";

/**
 * @typedef {object} Program
 * @property {string} folder
 * @property {Readonly<Record<string, string>>} entries What is started or imported, by file name: the module in `build/`.
 * @property {string} [dist] Where to, if not into the package's `dist/`.
 * @property {import("rolldown").Plugin[]} [plugins]
 * @property {"esm" | "cjs"} [format]
 * @property {import("rolldown").CodeSplittingGroup[]} [groups] Modules that are loaded together, with what they import.
 */

const GETTER =
  /^Object\.defineProperty\(exports, ["']([\w$]+)["'], \{\s*enumerable: true,\s*get: function ?\(\) \{\s*return ([\w$]+);\s*\}\s*\}\);/gmu;
const CONSTANT = /^(?:(?:const|class|(?:async )?function\*?) ([\w$]+)|var ([\w$]+) = class\b)/gmu;

/** In CommonJS, the bundler exports each name through a getter, which costs a call at every use. A name that never changes needs none. */
const plainExports = {
  name: "plain-exports",
  renderChunk: (/** @type {string} */ code) => {
    const constants = new Set(
      Array.from(code.matchAll(CONSTANT), ([, one, other]) => one ?? other),
    );
    return code.replaceAll(GETTER, (getter, name, value) => {
      return constants.has(value) ? `exports.${name} = ${value};` : getter;
    });
  },
};

/** @param {Program} program */
export async function bundleProgram(program) {
  const { folder, entries, format = "esm", plugins = [], groups = [] } = program;
  const built = join(root, folder, "build");
  const { dist = join(root, folder, "dist") } = program;
  const outputs = Object.keys(entries).map((name) => join(dist, `${name}.js`));
  const inputs = [
    join(built, "src.tsbuildinfo"),
    join(root, folder, "package.json"),
    join(root, "packages/terminal/build/terminal.tsbuildinfo"),
    ...compilerStamps,
  ];
  if (isFresh(outputs, inputs)) return;

  const installed = packagesOf(folder);
  const isInstalled = (/** @type {string} */ id) =>
    installed.some((name) => id === name || id.startsWith(`${name}/`));
  const build = await rolldown({
    input: Object.fromEntries(
      Object.entries(entries).map(([name, path]) => [name, join(built, path)]),
    ),
    platform: "node",
    external: isInstalled,
    // Of the library's modules more can be left out than of its bundle.
    // A package's ES modules bundle better than its form for require.
    resolve: { alias: libraryModules(), mainFields: ["module", "main"] },
    tsconfig: false,
    plugins: [...plugins, ...(format === "cjs" ? [plainExports] : [])],
    logLevel: "warn",
  });
  const { output } = await build.generate({
    format,
    // The log names errors by their classes.
    minify: {
      compress: { keepNames: { class: true, function: false } },
      mangle: { keepNames: { class: true, function: false } },
      codegen: true,
    },
    entryFileNames: "[name].js",
    chunkFileNames: "[name]-[hash].js",
    codeSplitting: { groups },
    // The engine stores a source in two bytes a character as soon as one is beyond Latin-1.
    charset: "ascii",
  });
  await build.close();

  rmSync(dist, { recursive: true, force: true });
  mkdirSync(dist, { recursive: true });
  const own = new Set(output.map(({ fileName }) => fileName));
  for (const part of output) {
    if (part.type !== "chunk") continue;
    const foreign = part.imports.filter((id) => !own.has(id) && !isBuiltin(id) && !isInstalled(id));
    if (foreign.length > 0) {
      throw new Error(`the bundle of ${folder} is not whole without ${foreign.join(", ")}`);
    }
    writeFileSync(join(dist, part.fileName), part.code);
  }
  if (format === "cjs") writeFileSync(join(dist, "package.json"), '{ "type": "commonjs" }\n');
}

/**
 * The packages that npm installs beside this one: they stay outside.
 * @param {string} folder
 * @returns {string[]}
 */
function packagesOf(folder) {
  const manifest = JSON.parse(readFileSync(join(root, folder, "package.json"), "utf8"));
  const { dependencies, optionalDependencies, peerDependencies } = manifest;
  return Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies });
}

/**
 * Makes the files that a program loads when it imports `hearsay` or one of its subpaths.
 *
 *     dist/NAME.js           for `import`; NAME is a file of src/entry
 *     dist/whole.js          `hearsay` for bundlers and for `require`: unlike index.js, it loads nothing later
 *     dist/cjs/NAME.js       for `require`
 *     dist/{,cjs/}shared/    what the subpaths are made of, so that each class exists once
 *     dist/types/            declarations (declarations.mjs)
 *     dist/NAME/index.js     the place of NAME.js in 0.1, for web pages that load it by its path
 *
 * An `import` of several hundred modules takes ten times as long as one of a few files, and a third of the rest goes with
 * spaces and long local names. A stack trace must be readable without a source map, so classes, functions and methods keep
 * their names.
 * @module
 */
import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, join, relative, sep } from "node:path";
import { rolldown } from "rolldown";
import { root } from "../bootstrap.mjs";
import { writeDeclarations } from "./declarations.mjs";
import { isFresh } from "./freshness.mjs";
import { minified } from "./minified.mjs";

const library = join(root, "packages", "hearsay");
/** The compiler's output: `hearsay/src/` and `simulator/src/`. */
const built = join(library, "build");
const dist = join(library, "dist");
/** Written last. */
const stamp = join(dist, "cjs", "package.json");

const DEFERRED = "loading/deferred";

/** What the compiler writes whenever a source has changed. */
export const compilerStamps = ["core", "simulator", "node"].map((name) =>
  join(built, `${name}.tsbuildinfo`),
);

/** The subpaths of the library: `index` is `hearsay` itself, `sim` is `hearsay/sim`. */
function subpaths() {
  const files = readdirSync(join(library, "src", "entry")).filter((file) => file.endsWith(".ts"));
  return files.map((file) => basename(file, ".ts"));
}

/** Where a bundler finds the modules behind `hearsay` and each subpath. */
export function libraryModules() {
  return Object.fromEntries(
    subpaths().map((name) => [name === "index" ? "hearsay" : `hearsay/${name}`, entry(name)]),
  );
}

export async function bundleLibrary() {
  if (isFresh([stamp], compilerStamps)) return;
  rmSync(dist, { recursive: true, force: true });
  const names = subpaths();
  const entries = Object.fromEntries(names.map((name) => [name, entry(name)]));
  const groups = [
    { name: await sharedFiles(), debugName: "shared", includeDependenciesRecursively: false },
  ];
  for (const [format, folder, input] of /** @type {const} */ ([
    ["esm", dist, { ...entries, index: entry(DEFERRED), whole: entry("index") }],
    ["cjs", join(dist, "cjs"), entries],
  ])) {
    const build = await open(input);
    const { output } = await build.generate({
      format,
      entryFileNames: "[name].js",
      chunkFileNames: "shared/[name].js",
      codeSplitting: { groups },
      minifyInternalExports: true,
      comments: { legal: false, jsdoc: false, annotation: true },
    });
    mkdirSync(join(folder, "shared"), { recursive: true });
    for (const part of output) {
      if (part.type !== "chunk") throw new Error(`${part.fileName}: expected only code`);
      const plain = part.isEntry ? part.code : withoutGetters(part.code);
      const code = await minified(part.fileName, plain, format === "esm");
      writeFileSync(join(folder, part.fileName), code);
    }
    await build.close();
  }
  writeDeclarations(built, dist, names);
  for (const name of names.filter((other) => other !== "index")) {
    mkdirSync(join(dist, name));
    writeFileSync(join(dist, name, "index.js"), `export * from "../${name}.js";\n`);
  }
  writeFileSync(stamp, '{ "type": "commonjs" }\n');
}

/**
 * @param {Record<string, string>} input
 * @param {readonly string[]} leftOut
 */
function open(input, leftOut = []) {
  return rolldown({
    input,
    platform: "neutral",
    external: [/^node:/u, ...leftOut],
    tsconfig: false,
    // Entries export what their source exports and nothing else: all that they share is in files of its own.
    preserveEntrySignatures: "allow-extension",
    treeshake: { moduleSideEffects: false },
    // Otherwise a module of constants seems not to be needed, and is.
    optimization: { inlineConst: false },
    logLevel: "warn",
  });
}

/**
 * A shared file of CommonJS exports each name by a getter. A getter costs a call at every use, and only a variable
 * that changes needs one.
 * @param {string} code
 */
function withoutGetters(code) {
  const variables = new Set(code.match(/(?<=^let )[\w$]+/gmu));
  const getter =
    /Object\.defineProperty\(exports, "([\w$]+)", \{\s*enumerable: true,\s*get: function\(\) \{\s*return ([\w$]+);\s*\}\s*\}\)/gu;
  return code.replaceAll(getter, (whole, key, name) => {
    return variables.has(name) ? whole : `exports.${key} = ${name}`;
  });
}

/** @param {string} name */
function entry(name) {
  return join(built, "hearsay", "src", "entry", `${name}.js`);
}

/**
 * Which shared file a module goes to. What `import "hearsay"` runs is in `main` and `main-node`, what `start()` adds is in
 * `protocols`, and nothing else is in them: each further file or module would make them slower to load. `platform` stands alone,
 * because a page may import all other subpaths.
 * @returns {Promise<(module: string) => string | null>}
 */
async function sharedFiles() {
  const [atImport, atStart] = await Promise.all([
    // The adapters import the kernel, and `require` of an adapter fails while `start()` is importing one of its files.
    withAllExports([entry(DEFERRED), entry("kernel")]),
    withAllExports([entry("index")]),
  ]);
  return (module) => {
    const layer = layerOf(relative(built, module).split(sep));
    if (layer === "entry") return null;
    if (atImport.has(module)) return layer === "platform" ? "main-node" : "main";
    return atStart.has(module) ? "protocols" : layer;
  };
}

/**
 * The folder that a module is bundled with.
 * @param {readonly string[]} path Its path in `build/`.
 */
function layerOf([workspace, , top = "", second = "", third = ""]) {
  if (workspace === "simulator") {
    return top === "research" ? `research-${second}` : top === "conformance" ? top : "sim";
  }
  if (top === "protocols") return second === "serf" ? second : third;
  return top === "core" ? second : top;
}

/**
 * A shared file has whole modules, so it also needs what their other exports use.
 * @param {readonly string[]} files
 * @returns {Promise<Set<string>>}
 */
async function withAllExports(files) {
  const found = await modulesOf(files);
  const more = [...found].filter((file) => !files.includes(file) && basename(file) !== "index.js");
  return more.length === 0 ? found : withAllExports([...files, ...more]);
}

/**
 * The modules that run when these are imported.
 * @param {readonly string[]} files
 */
async function modulesOf(files) {
  const build = await open(Object.fromEntries(files.entries()), [entry("loading/engine")]);
  const { output } = await build.generate({ format: "esm" });
  await build.close();
  return new Set(output.flatMap((part) => (part.type === "chunk" ? part.moduleIds : [])));
}

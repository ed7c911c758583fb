/**
 * Builds the published packages. Rolldown writes the code, and the compiler writes the
 * declarations. Neither output is modified afterwards.
 *
 *     dist/NAME.js, dist/cjs/NAME.js   a subpath, for `import` and for `require`
 *     dist/shared/, dist/cjs/shared/   code that subpaths share, so that each class exists once
 *     dist/source/                     the sources that source maps and declaration maps point to
 *     dist/types/                      the declarations
 * @module
 */
import { dirname, isAbsolute, join, relative } from "node:path";
import { rolldown } from "rolldown";
import { writeDeclarations } from "./declarations.mjs";
import { alias, COMMONJS, entriesOf, filesIn, inPackages, read, write } from "./files.mjs";
import { page } from "./pages.mjs";

/** @import { InputOptions, OutputOptions } from "rolldown" */

/**
 * References to the standard libraries that the declarations use, for programs with an older
 * `target`.
 */
const LIBRARIES = '/// <reference lib="es2020" />\n/// <reference lib="esnext.disposable" />\n';

/**
 * The shared chunks of the library. Each chunk also includes the imports of its modules, unless an
 * earlier chunk has them. Every additional chunk slows the start of a node. The first three let a
 * bundler drop the rest from a small program, and `hearsay/gossip` needs only the next two in
 * addition (checks/packages/build.slow.test.ts).
 */
const groups = [
  {
    name: "base",
    test: /core.(?:kernel.(?:call-options|durations|options|saved|time)|codec.(?:crc32|message|struct|reader|writer))\.ts$/u,
  },
  { name: "rumors", test: /gossip.rumor-mongering/u },
  { name: "crdt", test: /gossip.crdt/u },
  {
    name: "gossip",
    test: /(?:gossip.node.api.gossip|schemas.definitions|kernel.random|host.transport-pair)\.ts$/u,
  },
  // This chunk imports Node's modules, so everything that it shares with the code for browsers must
  // be in the "gossip" chunk.
  { name: "sockets", test: /gossip.node.platform.process-gossip\.ts$/u },
  {
    name: "protocols",
    test: /hearsay.src.(?:core|runtime|gossip|cluster|coordination|node).(?!.*\bplatform\b[^-.])/u,
  },
  { name: "platform", test: /platform.process-nodes\.ts$/u },
];

/**
 * The chunks that every client command loads, with the imports of their modules. As separate files,
 * these modules take longer to find and open than to run.
 */
const commandGroups = [
  {
    name: "commands",
    test: /(?:agent.src.commands.command|terminal.src.(?:printable|file-text))\.ts$/u,
  },
  { name: "client", test: /agent.src.client.client-of\.ts$/u },
];

export async function library() {
  const sources = [...filesIn("hearsay/src"), ...filesIn("simulator/src")];
  await subpaths(
    "hearsay",
    sources,
    {
      platform: "neutral",
      treeshake: { moduleSideEffects: false },
      preserveEntrySignatures: "allow-extension",
    },
    { codeSplitting: { groups } },
  );
}

export async function adapters() {
  await subpaths("adapters", filesIn("adapters/src"));
}

export async function lab() {
  // Worker threads load all entries except the first by their paths.
  const input = ["index", "sim/seed-work", "sim/trial-work", "experiments/experiments"];
  const external = /^(?:hearsay|piscina|uplot|bullmq|ioredis)(?:\/|$)/u;
  await bundle("lab", { input: input.map((name) => `src/${name}.ts`), external }, [
    { dir: "dist" },
  ]);
}

export async function agent() {
  const input = {
    hearsay: "src/bin.ts",
    reaper: "src/demo/reaper.ts",
    guard: "src/client/guard.ts",
    killer: "src/client/killer.ts",
  };
  // pg loads its native binding only on request.
  const external = ["@hearsay/lab", "pg-native"];
  // The source maps give stack traces their files and lines. They omit the sources, which would
  // duplicate the library and all dependencies.
  await bundle("agent", { input, external }, [
    {
      format: "cjs",
      dir: "dist",
      sourcemapExcludeSources: true,
      codeSplitting: { groups: commandGroups },
    },
  ]);
  const dashboard = JSON.stringify(await page("dashboard"));
  write("agent/dist/page/files.json", dashboard);

  // The dashboard is inlined into the handler, because a program's own bundler would not copy a
  // separate file.
  const handler = () => `export const pageFiles = () => (${dashboard});`;
  const plugins = [{ name: "dashboard", load: { filter: { id: /page-files\.ts$/u }, handler } }];
  await bundle("agent", { input: "src/handler/handler.ts", plugins }, [
    { format: "cjs", dir: "dist", chunkFileNames: "handler/[name].js" },
    // The ES module is for bundlers, because an ESM bundle cannot `require` Node's modules.
    { dir: "dist", entryFileNames: "[name].mjs", chunkFileNames: "handler/[name].mjs" },
  ]);
  const declared = ["handler", "metric-bridges", "observed-gossip"].map(
    (file) => `agent/src/handler/${file}.ts`,
  );
  writeDeclarations("agent", declared, declared);
  write("agent/dist/handler.d.ts", 'export * from "./types/agent/src/handler/handler.js";\n');
}

/**
 * Bundles a package that has a subpath for each file in `src/entry`. No other package is included
 * in the bundle.
 * @type {(
 *   name: string, sources: string[], options?: InputOptions, chunks?: OutputOptions
 * ) => Promise<void>}
 */
async function subpaths(name, sources, options, chunks) {
  const input = entriesOf(name);
  const external = (/** @type {string} */ id) => !id.startsWith(".") && !isAbsolute(id);
  /** @type {OutputOptions} */
  const output = {
    ...chunks,
    chunkFileNames: "shared/[name].js",
    sourcemapExcludeSources: true,
    sourcemapPathTransform(source, map) {
      const original = relative(inPackages("."), join(dirname(map), source));
      const copy = inPackages(`${name}/dist/source/${original}`);
      return relative(dirname(map), copy).replaceAll("\\", "/");
    },
  };
  await bundle(name, { input, external, ...options }, [
    { ...output, dir: "dist" },
    { ...output, dir: "dist/cjs", format: "cjs", exports: "named" },
  ]);
  // The subpath `internal` declares nothing, because editors would offer its names as imports.
  const entries = Object.keys(input).filter((entry) => entry !== "internal");
  writeDeclarations(
    name,
    sources,
    entries.map((entry) => `${name}/src/entry/${entry}.ts`),
  );
  for (const entry of Object.keys(input)) {
    for (const [folder, dist] of [
      ["dist", "."],
      ["dist/cjs", ".."],
    ]) {
      const from = `from "${dist}/types/${name}/src/entry/${entry}.js";\n`;
      // `export *` omits the default export.
      const hasDefault = /^export default /mu.test(read(`${name}/src/entry/${entry}.ts`));
      const types = `${LIBRARIES}export * ${from}${hasDefault ? `export { default } ${from}` : ""}`;
      write(`${name}/${folder}/${entry}.d.ts`, entries.includes(entry) ? types : "export {};\n");
    }
  }
}

/** @type {(name: string, options: InputOptions, outputs: OutputOptions[]) => Promise<void>} */
async function bundle(name, options, outputs) {
  const build = await rolldown({
    cwd: inPackages(name),
    platform: "node",
    resolve: { alias, mainFields: ["module", "main"] },
    transform: { target: "es2025" },
    tsconfig: false,
    onLog: (level, log, print) => print(log.code === "UNRESOLVED_IMPORT" ? "error" : level, log),
    ...options,
  });
  for (const output of outputs) {
    const readable = { sourcemap: true, minify: false, minifyInternalExports: false };
    await build.write({ ...readable, charset: "ascii", comments: { jsdoc: false }, ...output });
    if (output.format === "cjs") write(`${name}/${output.dir}/package.json`, COMMONJS);
  }
  await build.close();
}

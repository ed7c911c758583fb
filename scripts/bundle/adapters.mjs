/**
 * The adapters: a file for each subpath and shared ones, for `import` and for `require`.
 *
 * The frameworks and the library are not included: a program has them already, and must use the
 * same ones.
 * @module
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, isAbsolute, join, posix } from "node:path";
import { rolldown } from "rolldown";
import { root } from "../bootstrap.mjs";
import { isFresh } from "./freshness.mjs";

const folder = join(root, "packages", "adapters");
const built = join(folder, "build");
const dist = join(folder, "dist");
/** Written last. */
const stamp = join(dist, "cjs", "package.json");

export async function bundleAdapters() {
  if (isFresh([stamp], [join(built, "src.tsbuildinfo")])) return;
  rmSync(dist, { recursive: true, force: true });
  const names = readdirSync(join(folder, "src", "entry")).map((file) => basename(file, ".ts"));
  const build = await rolldown({
    input: Object.fromEntries(names.map((name) => [name, join(built, "entry", `${name}.js`)])),
    platform: "node",
    external: (id) => !id.startsWith(".") && !isAbsolute(id),
    tsconfig: false,
    logLevel: "warn",
  });
  for (const [format, dir] of /** @type {const} */ ([
    ["esm", dist],
    ["cjs", join(dist, "cjs")],
  ])) {
    await build.write({
      format,
      dir,
      exports: "named",
      entryFileNames: "[name].js",
      chunkFileNames: "shared/[name].js",
      comments: { legal: false, jsdoc: false, annotation: true },
    });
  }
  await build.close();
  copyDeclarations(names);
  writeFileSync(stamp, '{ "type": "commonjs" }\n');
}

/** A file beside another, as the compiler's declarations import it; older compilers do not find one by the name of its source. */
const IMPORTED = /"(?<path>\.{1,2}\/[\w./-]+)\.ts"/gu;

/**
 * One tree of declarations for `import` and `require`, which TypeScript takes for CommonJS, so that both may import it.
 * @param {readonly string[]} names
 */
function copyDeclarations(names) {
  const files = new Set(names.map((name) => `entry/${name}.d.ts`));
  // A set grows while it is walked.
  for (const file of files) {
    const text = readFileSync(join(built, file), "utf8").replaceAll(IMPORTED, (_, path) => {
      files.add(posix.join(posix.dirname(file), `${path}.d.ts`));
      return `"${path}.js"`;
    });
    const to = join(dist, "types", file);
    mkdirSync(dirname(to), { recursive: true });
    writeFileSync(to, text);
  }
  writeFileSync(join(dist, "types/package.json"), '{ "type": "commonjs" }\n');
  for (const name of names) {
    writeFileSync(join(dist, `${name}.d.ts`), `export * from "./types/entry/${name}.js";\n`);
    writeFileSync(
      join(dist, "cjs", `${name}.d.ts`),
      `export * from "../types/entry/${name}.js";\n`,
    );
  }
}

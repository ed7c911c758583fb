/**
 * Writes the sources and declarations that a package ships. Both have the same layout as
 * `packages/`, so that their imports resolve.
 * @module
 */
import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { posix } from "node:path";
import { compiler } from "../bootstrap.mjs";
import { COMMONJS, filesIn, inPackages, read, write } from "./files.mjs";

/**
 * With `isolatedDeclarations`, a file's declarations do not depend on its imports, which may not be
 * installed. Members marked `@internal` are left out, so that editors do not offer them.
 */
const PROJECT = {
  extends: "../../../tsconfig.base.json",
  compilerOptions: {
    rootDir: "source",
    outDir: "types",
    emitDeclarationOnly: true,
    stripInternal: true,
    noCheck: true,
    noResolve: true,
    composite: false,
    incremental: false,
  },
  include: ["source"],
};

const RELATIVE_IMPORT = /(?:from |import[ (])"(\.[^"]+)\.ts"/gu;

/**
 * Copies sources to `dist/source`, and compiles the copies to `dist/types`, so that the declaration
 * maps point to the copies.
 * @param {string} name The package's folder.
 * @param {readonly string[]} sources
 * @param {readonly string[]} entries The sources that users can import. Only the declarations that
 * these sources need are kept.
 */
export function writeDeclarations(name, sources, entries) {
  const dist = `${name}/dist`;
  for (const source of sources.filter((file) => /(?<!\.d)\.ts$/u.test(file))) {
    write(`${dist}/source/${source}`, read(source));
  }
  const project = `${dist}/tsconfig.json`;
  write(project, JSON.stringify(PROJECT));
  execFileSync(process.execPath, [compiler, "-p", inPackages(project)], { stdio: "inherit" });
  rmSync(inPackages(project));

  const needed = withImports(entries.map((one) => `${dist}/types/${one.replace(/ts$/u, "d.ts")}`));
  for (const file of filesIn(`${dist}/types`)) {
    if (!needed.has(file.replace(/\.map$/u, ""))) rmSync(inPackages(file));
  }
  // Mark the declarations as CommonJS. Both ES modules and CommonJS modules can import them then,
  // so each class is declared only once.
  write(`${dist}/types/package.json`, COMMONJS);
}

/** @type {(declarations: string[]) => Set<string>} */
function withImports(declarations) {
  const files = new Set(declarations);
  // The set grows during the iteration.
  for (const file of files) {
    const code = read(file).replaceAll(/^ *\/?\*.*/gmu, "");
    for (const [, path] of code.matchAll(RELATIVE_IMPORT)) {
      files.add(posix.join(posix.dirname(file), `${path}.d.ts`));
    }
  }
  return files;
}

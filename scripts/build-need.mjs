/**
 * Decides whether a test file needs a build. When in doubt, the answer is yes, because the file
 * could otherwise test a stale build.
 *
 * Tests in `packages/` import the sources. They reach built code only through another process or
 * thread, through an import that vitest does not resolve, or by reading built files.
 * @module
 */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { root } from "./bootstrap.mjs";

const REACHES_BUILD =
  /"node:(?:child_process|cluster|module|worker_threads)"|\bimport\((?!")|["/](?:build|dist)["/]|from "@hearsay\/(?:adapters|agent|lab)/u;
const IMPORT = /(?:from |import[ (])"(\.{1,2}\/|@hearsay\/terminal\/)([^"]+)"/gu;
/** Matches type imports and comments, which load nothing at run time. */
const NOT_RUN = /^import type [^;]+;|^ *(?:\/\/|\/?\*).*/gmu;
/** The library never loads its own build, and neither does `scripts/gate.mjs`. */
const SELF_CONTAINED =
  /^packages\/(?:hearsay|simulator)\/src\/(?!.*\btest[./])|^scripts\/gate\.mjs$/u;

/**
 * @param {string} testFile An absolute path.
 * @returns {boolean}
 */
export function needsBuild(testFile) {
  if (!fromRoot(testFile).startsWith("packages/")) return true;
  const files = new Set([testFile]);
  // The set grows during the iteration.
  for (const file of files) {
    if (SELF_CONTAINED.test(fromRoot(file))) continue;
    if (!existsSync(file)) return true;
    const code = readFileSync(file, "utf8").replaceAll(NOT_RUN, "");
    if (REACHES_BUILD.test(code)) return true;
    for (const [, base = "", path = ""] of code.matchAll(IMPORT)) {
      if (base.startsWith(".")) files.add(join(dirname(file), base, path));
      else files.add(join(root, "packages/terminal/src", `${path}.ts`));
    }
  }
  return false;
}

/** @param {string} file */
function fromRoot(file) {
  return relative(root, file).replaceAll("\\", "/");
}

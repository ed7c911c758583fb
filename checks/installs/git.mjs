/**
 * Promise: `npm install` of a git address brings the library, built. npm installs what is at the root of a repository, so the
 * workspace's own package.json names the library's files.
 *
 * It takes under a minute, and fetches only the compiler and the bundler. npm builds in a clone inside its cache, and there the
 * last pattern of `workspaces` excludes all workspaces, with their tools.
 * @module
 */
import { join } from "node:path";
import { manifestOf } from "../packages.mjs";
import { root } from "../sources.mjs";
import { entryPoints } from "../tarballs.mjs";
import { IMPORTED, PRINT, REQUIRED } from "./meeting.mjs";
import { Project } from "./project.mjs";

const MAX_SECONDS = 60;
/** The compiler with Node's types, the bundler, and what these depend on. */
const BUILD_TOOLS =
  /^(?:typescript|@typescript\/.+|@types\/node|undici-types|rolldown|@rolldown\/.+|@oxc-project\/types)$/u;

/**
 * @param {import("./project.mjs").Job} job
 * @param {import("./project.mjs").Assertions} assertions
 */
export async function checkGit({ folder, library }, assertions) {
  const project = new Project(folder, assertions);
  const emptyCache = `--cache=${join(folder, "cache")}`;
  const started = performance.now();
  // npm 12 refuses git addresses without the first option.
  if (!(await project.install(["--allow-git=root", emptyCache, `git+file://${root}`]))) return;
  const seconds = Math.round((performance.now() - started) / 1000);
  const { stdout } = await project.run(["npm", "cache", "ls", emptyCache]);
  const tarballs = stdout.matchAll(/\/(?<name>(?:@[^/\s]+\/)?[^/\s]+)\/-\/\S+\.tgz$/gmu);
  const fetched = Array.from(tarballs, ({ groups }) => groups?.["name"] ?? "");
  process.stdout.write(`The install from git took ${seconds} s for ${fetched.length} packages.\n`);
  assertions.that(seconds < MAX_SECONDS, `an install from git takes under ${MAX_SECONDS} s`);
  assertions.that(
    fetched.includes("typescript") && fetched.every((name) => BUILD_TOOLS.test(name)),
    "an install from git fetches only the compiler and the bundler",
    fetched.join(" "),
  );
  assertions.that(
    manifestOf(join(folder, "node_modules", "hearsay")).version === library.manifest.version,
    "the workspace has the version of the library",
  );
  project.write("import.mjs", IMPORTED + PRINT);
  project.write("require.cjs", REQUIRED + PRINT);
  for (const file of ["import.mjs", "require.cjs"]) {
    await project.runs(`from git, ${file} runs`, [process.execPath, file], /^hello$/mu);
  }

  const names = entryPoints(library.manifest);
  const imports = names.map((name, index) => `import * as entry${index} from "${name}";\n`);
  const used = names.map((_, index) => `entry${index}`).join(", ");
  project.write("all.mts", `${imports.join("")}export const entries: object[] = [${used}];\n`);
  const compiler = join(root, "node_modules", "typescript", "bin", "tsc");
  const compile = [process.execPath, compiler, "--module", "nodenext", "--types", "", "all.mts"];
  // It also writes all.mjs.
  if (await project.runs("from git, every subpath has types", compile)) {
    await project.runs("from git, every subpath can be imported", [process.execPath, "all.mjs"]);
  }
}

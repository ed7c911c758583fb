/**
 * Promise: the README's command installs the library from git, with all its subpaths and types.
 * `ways.mjs` tests the commands that also install the adapters and the agent.
 * @module
 */
import { join } from "node:path";
import { manifestOf } from "../packages.mjs";
import { root } from "../../rules/sources.mjs";
import { entryPoints } from "../tarballs.mjs";
import { IMPORTED, PRINT, REQUIRED } from "./meeting.mjs";
import { Project } from "./project.mjs";

/**
 * @param {import("./project.mjs").Job} job
 * @param {import("./project.mjs").Assertions} assertions
 */
export async function checkGit({ folder, library }, assertions) {
  const project = new Project(folder, assertions);
  const emptyCache = `--cache=${join(folder, "cache")}`;
  const started = performance.now();
  // npm 12 refuses git addresses without the first option.
  if (!(await project.install(["--allow-git=root", emptyCache, `hearsay@git+file://${root}`])))
    return;
  const seconds = Math.round((performance.now() - started) / 1000);
  process.stdout.write(`The install from git took ${seconds} s.\n`);
  assertions.that(
    manifestOf(join(folder, "node_modules", "hearsay")).version === library.manifest.version,
    "the workspace has the version of the library",
  );
  const { stderr } = await project.run(["npx", "--yes=false", "hearsay", "sim"]);
  assertions.that(
    stderr.includes("npm install CLONE"),
    "from git, the command says how to add the lab to the project",
    stderr,
  );
  project.write("import.mjs", IMPORTED + PRINT);
  project.write("require.cjs", REQUIRED + PRINT);
  for (const file of ["import.mjs", "require.cjs"]) {
    await project.runs(`from git, ${file} runs`, [process.execPath, file], /^hello$/mu);
  }

  project.write("others.mjs", 'import "hearsay/handler";\nimport "hearsay/keyv";\n');
  await project.runs("from git, the handler and an adapter load", [process.execPath, "others.mjs"]);

  const names = entryPoints(library.manifest);
  const imports = names.map((name, index) => `import * as entry${index} from "${name}";\n`);
  const used = names.map((_, index) => `entry${index}`).join(", ");
  project.write("all.mts", `${imports.join("")}export const entries: object[] = [${used}];\n`);
  const compiler = join(root, "node_modules", "typescript", "bin", "tsc");
  const compile = [process.execPath, compiler, "--module", "nodenext", "--types", "", "all.mts"];
  // The compiler also emits all.mjs, which the next command runs.
  if (await project.runs("from git, every subpath has types", compile)) {
    await project.runs("from git, every subpath can be imported", [process.execPath, "all.mjs"]);
  }
}

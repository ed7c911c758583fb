/**
 * Promise: npm, pnpm and yarn install the library, and programs that import or require it run.
 * @module
 */
import { join } from "node:path";
import { each } from "../../gate/programs.mjs";
import { IMPORTED, PRINT, REQUIRED } from "./meeting.mjs";
import { Project } from "./project.mjs";

/**
 * @typedef {{ name: string, add: readonly string[], node: readonly string[] }} Manager A package
 * manager, with its commands for adding a package and for starting Node.
 */

/**
 * @param {import("./project.mjs").Job} job
 * @param {import("./project.mjs").Assertions} assertions
 */
export async function checkManagers({ folder, library }, assertions) {
  const tools = new Project(join(folder, "tools"), assertions);
  const installed = await tools.install([
    "pnpm@10.34.10",
    "yarn@1.22.22",
    "@yarnpkg/cli-dist@4.18.1",
  ]);
  if (!installed) return;
  const pnpm = tools.tool("pnpm/bin/pnpm.cjs");
  const classic = tools.tool("yarn/bin/yarn.js");
  // yarn 4 keeps packages in archives and creates no node_modules folder.
  const modern = tools.tool("@yarnpkg/cli-dist/bin/yarn.js");
  /** @type {readonly Manager[]} */
  const managers = [
    { name: "npm", add: ["npm", "install", "--no-audit", "--no-fund"], node: [process.execPath] },
    { name: "pnpm", add: [...pnpm, "add"], node: [process.execPath] },
    { name: "yarn 1", add: [...classic, "add"], node: [process.execPath] },
    { name: "yarn 4", add: [...modern, "add"], node: [...modern, "node"] },
  ];
  await each(managers, 2, async ({ name, add, node }) => {
    const project = new Project(join(folder, name.replace(" ", "-")), assertions);
    // Without a lock file, yarn 4 treats the project as part of a larger project.
    project.write("yarn.lock", "");
    project.write("import.mjs", IMPORTED + PRINT);
    project.write("require.cjs", REQUIRED + PRINT);
    if (!(await project.runs(`${name} installs the library`, [...add, library.tarball]))) return;
    for (const file of ["import.mjs", "require.cjs"]) {
      await project.runs(`with ${name}, ${file} runs`, [...node, file], /^hello$/mu);
    }
  });
}

/**
 * Promise: web pages and import maps that load the library's files by the paths of earlier versions
 * get the same exports as an `import` of the package.
 * @module
 */
import { place } from "../packages.mjs";
import { entryPoints } from "../tarballs.mjs";
import { Project } from "./project.mjs";

/**
 * @param {import("./project.mjs").Job} job
 * @param {import("./project.mjs").Assertions} assertions
 */
export async function checkPaths({ folder, library }, assertions) {
  const project = new Project(folder, assertions);
  await place(library.tarball, folder);
  for (const name of entryPoints(library.manifest)) {
    const file = `./node_modules/hearsay/dist${name.slice("hearsay".length)}/index.js`;
    project.write(
      "same.mjs",
      `import * as now from "${name}";
import * as then from "${file}";
const names = Object.keys(now);
console.log(names.length > 0 && names.every((name) => then[name] === now[name]));
`,
    );
    await project.runs(`${file} is ${name}`, [process.execPath, "same.mjs"], /^true$/mu);
  }
}

/**
 * Promise: the library runs on every Node version that its `engines` field allows, with both
 * `import` and `require`.
 * @module
 */
import { join } from "node:path";
import { lacks } from "../../../scripts/gate.mjs";
import { IMPORTED, PRINT, REQUIRED } from "./meeting.mjs";
import { Project } from "./project.mjs";

/** The oldest supported version among conda-forge's builds. */
const OLDEST = "26.1.0";

const MIXED = `const required = require("hearsay");
import("hearsay").then(async (imported) => {
  const different = Object.keys(imported).filter((name) => imported[name] !== required[name]);
  const shared = required.sharedNode();
  console.log(different.length, shared === imported.sharedNode() && shared instanceof imported.HearsayNode);
  await shared.close();
});
`;

/**
 * @param {import("./project.mjs").Job} job
 * @param {import("./project.mjs").Assertions} assertions
 */
export async function checkNodes({ folder, library }, assertions) {
  const project = new Project(folder, assertions);
  await project.install([library.tarball]);
  project.write("import.mjs", IMPORTED + PRINT);
  project.write("require.cjs", REQUIRED + PRINT);
  project.write("mixed.cjs", MIXED);
  const nodes = new Map([[process.versions.node, process.execPath]]);
  const prefix = join(folder, "oldest");
  const create = ["create", "--yes", "--prefix", prefix, "--channel", "conda-forge"];
  const outcome = await project.run(["micromamba", ...create, `nodejs=${OLDEST}`]);
  if (!lacks(outcome.code === 0 ? undefined : `micromamba cannot install Node ${OLDEST}`)) {
    nodes.set(OLDEST, join(prefix, "bin", "node"));
  }
  for (const [version, node] of nodes) {
    for (const file of ["import.mjs", "require.cjs"]) {
      await project.runs(`Node ${version} runs ${file}`, [node, file], /^hello$/mu);
    }
    const claim = `on Node ${version}, import and require give the same classes and shared node`;
    await project.runs(claim, [node, "mixed.cjs"], /^0 true$/mu);
  }
}

/**
 * The smoke test of a release: packs all published packages into a folder, installs them in an
 * empty project, and uses each package there. It needs a build and the registry. `npm run release`
 * runs it as `node checks/packages/installs/packs.mjs FOLDER`.
 * @module
 */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { checkGuide, guideBlocks } from "../guides.mjs";
import { packWithNpm, publishedFolders } from "../packages.mjs";
import { Assertions } from "../../gate/report.mjs";
import { root } from "../../rules/sources.mjs";
import { checkAgent } from "./agent.mjs";
import { Project } from "./project.mjs";

/**
 * @param {Project} project
 * @param {string} destination
 * @param {Assertions} assertions
 */
async function tryPacks(project, destination, assertions) {
  const packs = [];
  for (const folder of publishedFolders()) {
    const packed = await packWithNpm(folder, destination, assertions);
    if (packed === null) return;
    packs.push(packed);
  }
  if (!(await project.install(packs.map(({ tarball }) => tarball)))) return;

  const readme = readFileSync(join(root, "README.md"), "utf8");
  assertions.that(guideBlocks(readme).length > 0, "the README has a program");
  await checkGuide("README.md", readme, join(project.folder, "node_modules"), assertions);

  const bin = join(project.folder, "node_modules", ".bin");
  const agent = packs.find(({ manifest }) => manifest.name === "@hearsay/agent");
  if (agent === undefined) throw new Error("@hearsay/agent is not among the published packages");
  await checkAgent(bin, { agent }, assertions);
  const experiment = ["experiment", "swim", "--n", "4", "--runs", "1"];
  await project.runs("the lab runs an experiment", [join(bin, "hearsay"), ...experiment], /\S/u);
  project.write("adapter.mjs", 'import "@hearsay/adapters/keyv";\n');
  await project.runs("an adapter can be imported", [process.execPath, "adapter.mjs"]);
}

const assertions = new Assertions();
const work = mkdtempSync(join(tmpdir(), "hearsay-project-"));
try {
  await tryPacks(new Project(work, assertions), resolve(process.argv[2] ?? work), assertions);
} finally {
  rmSync(work, { recursive: true, force: true });
}
assertions.conclude("packs");

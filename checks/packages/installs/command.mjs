/**
 * Promise: if only the library is installed, `npx hearsay` says what to install. If the agent is
 * installed too, `npx hearsay` runs the agent's command.
 * @module
 */
import { join } from "node:path";
import { describe } from "../../gate/programs.mjs";
import { Project } from "./project.mjs";

/**
 * @param {import("./project.mjs").Job} job
 * @param {import("./project.mjs").Assertions} assertions
 */
export async function checkCommand({ folder, library, agent }, assertions) {
  const project = new Project(join(folder, "library"), assertions);
  if (!(await project.install([library.tarball]))) return;
  const outcome = await project.run(["npx", "--yes=false", "hearsay", "members"]);
  assertions.that(
    outcome.code === 1 && outcome.stderr.includes("npm install CLONE/dist/packs/*.tgz\n"),
    "with only the library installed, npx hearsay says what to install",
    describe(outcome),
  );

  const both = new Project(join(folder, "both"), assertions);
  const flags = ["--omit=optional", "--no-audit", "--no-fund"];
  const line = ["npm", "install", ...flags, library.tarball, agent.tarball];
  if (!(await both.runs("npm installs the library and the agent", line))) return;
  const version = new RegExp(agent.manifest.version.replaceAll(".", "\\."), "u");
  await both.runs(
    "with both installed, npx hearsay is the agent's command",
    ["npx", "--yes=false", "hearsay", "--version"],
    version,
  );
}

/**
 * Adds what is new in a release to the baselines, and replaces the packages of the previous
 * release. README.md in this folder explains how to run it.
 * @module
 */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, readdirSync } from "node:fs";
import { renameSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { runnableBlocks } from "../packages/examples.mjs";
import { publishedFolders } from "../packages/packages.mjs";
import { describe, run } from "../gate/programs.mjs";
import { BASELINES, baselinesFolder, packagesFolder } from "./baseline.mjs";
import { commandOf, copyPrograms, installOld, runProgram } from "./baseline.mjs";
import { readCommandLine } from "./commands.mjs";
import { exportsOf } from "./exported.mjs";
import { filesIn, freeze } from "./frozen.mjs";
import { httpOffer, readHttp } from "./http.mjs";
import { addToList, readList } from "./lists.mjs";
import { writeSerfFiles } from "./serf-files.mjs";
import { writeStored } from "./write-stored.mjs";

/** @typedef {import("./baseline.mjs").Project} Project */

/**
 * Writes the packages as they were published, but without source maps, which make up two thirds of
 * their size.
 * @param {string} checkout
 * @param {string} folder
 * @param {string} work
 */
async function writePackages(checkout, folder, work) {
  mkdirSync(folder);
  const pack = ["pack", "--silent", "--ignore-scripts", "--pack-destination"];
  for (const [index, name] of publishedFolders(checkout).entries()) {
    const tarball = await must("npm", [...pack, work], join(checkout, name));
    const unpacked = join(work, `unpacked-${index}`);
    mkdirSync(unpacked);
    await must("tar", ["-xzf", tarball, "-C", unpacked, "--strip-components", "1"], work);
    for (const path of readdirSync(unpacked, { recursive: true, encoding: "utf8" })) {
      if (path.endsWith(".map")) rmSync(join(unpacked, path));
    }
    const packed = await must("npm", [...pack, folder], unpacked);
    renameSync(join(folder, packed), join(folder, packed.replace(/-\d+\.\d+\..*$/u, ".tgz")));
  }
}

/**
 * Copies the examples, and saves the README's programs as further examples.
 * @param {string} checkout
 * @param {string} destination
 */
function writeExamples(checkout, destination) {
  // Skip folders: each is an application with its own dependencies, which `programs.mjs` does not
  // run.
  for (const file of readdirSync(join(checkout, "examples"), { withFileTypes: true })) {
    if (file.isFile()) cpSync(join(checkout, "examples", file.name), join(destination, file.name));
  }
  const readme = readFileSync(join(checkout, "README.md"), "utf8");
  for (const [index, { code }] of runnableBlocks(readme).entries()) {
    writeFileSync(join(destination, `readme-${index + 1}.mjs`), code);
  }
}

/**
 * Lists the exports of a project's packages. This needs TypeScript 5, because version 7 has no API
 * that lists exports.
 * @param {Project} project
 * @param {string} work
 * @returns {Promise<import("./lists.mjs").Offer>}
 */
async function readExports(project, work) {
  await must("npm", ["install", "--silent", "--prefix", work, "typescript@5.9.3"], work);
  const ts = createRequire(join(work, "index.js"))("typescript");
  const modules = join(project.folder, "node_modules");
  const listed = project.manifests.map(({ name }) => exportsOf(join(modules, name), ts));
  return Object.assign({}, ...(await Promise.all(listed)));
}

/**
 * @param {Project} project
 * @param {string} directory
 */
async function writeVotes(project, directory) {
  copyPrograms(project.folder);
  write(directory, "content.json", await runProgram(project.folder, "use-votes.mjs", [directory]));
  for (const path of readdirSync(directory, { recursive: true, encoding: "utf8" })) {
    // Remove the directory locks that the crashed voters have left behind.
    if (path.includes(".lock-")) rmSync(join(directory, path), { recursive: true, force: true });
  }
}

/**
 * @param {string} folder
 * @param {string} file
 * @param {unknown} content
 */
function write(folder, file, content) {
  writeFileSync(join(folder, file), `${JSON.stringify(content, null, 1)}\n`);
}

/**
 * Runs a program that must succeed.
 * @param {string} command
 * @param {readonly string[]} args
 * @param {string} cwd
 * @returns {Promise<string>} The standard output of the program.
 */
async function must(command, args, cwd) {
  const outcome = await run(command, args, { cwd, timeoutMs: 5 * 60_000 });
  if (outcome.code !== 0) throw new Error(`${command} ${args.join(" ")}: ${describe(outcome)}`);
  return outcome.stdout.trim();
}

/**
 * @param {string} checkout A checkout of the release that has been built.
 * @param {string} version
 * @param {string} work A folder for temporary files.
 */
async function addBaseline(checkout, version, work) {
  const [packages, files] = [join(work, "packages"), join(work, "files")];
  await writePackages(checkout, packages, work);
  const project = await installOld(join(work, "project"), packages);
  const exported = await readExports(project, work);
  const commands = await readCommandLine(commandOf(project));
  const http = httpOffer(await readHttp(project), readList("http"));
  writeExamples(checkout, join(files, "examples"));
  await writeStored(project, checkout, join(files, "stored"));
  await writeSerfFiles(project, join(files, "stored", "serf"));
  await writeVotes(project, join(files, "stored", "votes"));

  // Change the repository only at the end, so that a failed run can be repeated.
  freeze(`baselines/${version}`, filesIn(files));
  addToList("exports", version, exported);
  addToList("commands", version, commands);
  addToList("http", version, http);
  rmSync(packagesFolder, { recursive: true });
  cpSync(packages, packagesFolder, { recursive: true });
  write(baselinesFolder, "versions.json", [...BASELINES, version]);
}

const [source, release = "", ...rest] = process.argv.slice(2);
if (source === undefined || !/^\d+(?:\.\d+){1,2}$/u.test(release) || rest.length > 0) {
  throw new Error("usage: node make-baseline.mjs CHECKOUT VERSION, with a version such as 1.2");
}
if (BASELINES.some((known) => known.localeCompare(release, "en", { numeric: true }) >= 0)) {
  throw new Error(
    `there are baselines of ${BASELINES.join(", ")}; name a later version than these`,
  );
}
const scratch = mkdtempSync(join(tmpdir(), "hearsay-baseline-"));
try {
  await addBaseline(resolve(source), release, scratch);
  process.stdout.write(`the baseline of ${release} is written\n`);
} finally {
  rmSync(scratch, { recursive: true });
}

/**
 * Writes what a version offers its users into a baseline, with which later versions are compared.
 * README.md in this folder explains how to run it.
 * @module
 */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, readdirSync } from "node:fs";
import { renameSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { runnableBlocks } from "../examples.mjs";
import { publishedFolders } from "../packages.mjs";
import { describe, run } from "../programs.mjs";
import { baselinesFolder, commandOf, copyPrograms, installOld, runProgram } from "./baseline.mjs";
import { readCommandLine } from "./commands.mjs";
import { exportsOf } from "./exported.mjs";
import { readHttp } from "./http.mjs";
import { writeSerfFiles } from "./serf-files.mjs";
import { writeStored } from "./write-stored.mjs";

/**
 * @typedef {{ checkout: string, folder: string, work: string }} Making
 *   `checkout` is the built version, `folder` the baseline that is made, `work` a folder for what is not kept.
 */

/** What a baseline consists of; each part can be made again by its name. */
const parts = {
  packages,
  examples,
  exports: listExports,
  commands: listCommands,
  http: listHttp,
  stored,
  serf,
  votes,
};

/**
 * The packages as they were published, but without source maps, which are two thirds of them.
 * @param {Making} making
 */
async function packages({ checkout, folder, work }) {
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
    // The folder names the version. The manifests of 0.2 and 0.3 still say 0.1.0.
    renameSync(join(folder, packed), join(folder, packed.replace(/-\d+\.\d+\..*$/u, ".tgz")));
  }
}

/**
 * The examples, and the README's programs as examples.
 * @param {Making} making
 */
async function examples({ checkout, folder }) {
  const destination = join(folder, "examples");
  // A folder is an application with its own dependencies, which `programs.mjs` does not run.
  for (const file of readdirSync(join(checkout, "examples"), { withFileTypes: true })) {
    if (file.isFile()) cpSync(join(checkout, "examples", file.name), join(destination, file.name));
  }
  const readme = readFileSync(join(checkout, "README.md"), "utf8");
  for (const [index, { code }] of runnableBlocks(readme).entries()) {
    writeFileSync(join(destination, `readme-${index + 1}.mjs`), code);
  }
}

/**
 * Needs TypeScript 5: version 7 has no API that lists exports.
 * @param {Making} making
 */
async function listExports({ folder, work }) {
  await must("npm", ["install", "--silent", "--prefix", work, "typescript@5.9.3"], work);
  const ts = createRequire(join(work, "index.js"))("typescript");
  const project = await installOld(folder, join(work, "exports"));
  const modules = join(project.folder, "node_modules");
  const listed = project.manifests.map(({ name }) => exportsOf(join(modules, name), ts));
  write(folder, "exports.json", Object.assign({}, ...(await Promise.all(listed))));
}

/** @param {Making} making */
async function listCommands({ folder, work }) {
  const project = await installOld(folder, join(work, "commands"));
  write(folder, "commands.json", await readCommandLine(commandOf(project)));
}

/** @param {Making} making */
async function listHttp({ folder, work }) {
  const project = await installOld(folder, join(work, "http"));
  write(folder, "http.json", await readHttp(project));
}

/** @param {Making} making */
async function stored({ checkout, folder, work }) {
  const project = await installOld(folder, join(work, "stored"));
  await writeStored(project, checkout, join(folder, "stored"));
}

/** @param {Making} making */
async function serf({ folder, work }) {
  const project = await installOld(folder, join(work, "serf"));
  await writeSerfFiles(project, join(folder, "stored", "serf"));
}

/** @param {Making} making */
async function votes({ folder, work }) {
  const project = await installOld(folder, join(work, "votes"));
  const directory = join(folder, "stored", "votes");
  rmSync(directory, { recursive: true, force: true });
  copyPrograms(project.folder);
  write(directory, "content.json", await runProgram(project.folder, "use-votes.mjs", [directory]));
  for (const path of readdirSync(directory, { recursive: true, encoding: "utf8" })) {
    // The voters have crashed, and left the locks of their directories.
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
 * @returns {Promise<string>} What it printed.
 */
async function must(command, args, cwd) {
  const outcome = await run(command, args, { cwd, timeoutMs: 5 * 60_000 });
  if (outcome.code !== 0) throw new Error(`${command} ${args.join(" ")}: ${describe(outcome)}`);
  return outcome.stdout.trim();
}

const [checkout, name, ...chosen] = process.argv.slice(2);
if (checkout === undefined || name === undefined) {
  throw new Error("usage: node make-baseline.mjs CHECKOUT VERSION [PART...]");
}
const work = mkdtempSync(join(tmpdir(), "hearsay-baseline-"));
const folder = join(baselinesFolder, name);
mkdirSync(folder, { recursive: true });
try {
  for (const [part, make] of Object.entries(parts)) {
    if (chosen.length > 0 && !chosen.includes(part)) continue;
    await make({ checkout: resolve(checkout), folder, work });
    process.stdout.write(`${part}: written\n`);
  }
} finally {
  rmSync(work, { recursive: true });
}

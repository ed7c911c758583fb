/**
 * Promise: each adapter works with the oldest version of its framework that it supports, with the
 * versions in wide use, and with the latest release of each major version.
 *
 * Runs each `programs/*.mjs` with each set of versions. A program passes if it exits by itself with
 * status 0. The check needs a build.
 *
 * Usage: `node checks/packages/frameworks/check.mjs [--latest] [SET…] [PROGRAM…]`. Without
 * arguments, it runs one program as a sample. `--latest` ignores the lock files and installs
 * the latest releases. The nightly runs rotate through all sets, with and without `--latest`.
 * @module
 */
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { hasTurn, isNightly } from "../../../scripts/gate.mjs";
import { ownNetwork } from "../../../scripts/own-network.mjs";
import { describe, each, run } from "../../gate/programs.mjs";
import { Assertions, reportFigure } from "../../gate/report.mjs";
import { root } from "../../rules/sources.mjs";
import { installLatest, makeProject, SETS } from "./sets.mjs";

const FOLDER = join(root, "checks/packages/frameworks/programs");
const PROGRAMS = readdirSync(FOLDER)
  .filter((file) => file.endsWith(".mjs"))
  .map((file) => basename(file, ".mjs"));

const asked = process.argv.slice(2);
const known = ["--latest", ...SETS, ...PROGRAMS];
const unknown = asked.filter((name) => !known.includes(name));
if (unknown.length > 0) {
  throw new Error(`unknown: ${unknown.join(", ")}; there are ${known.join(", ")}`);
}

/** @param {readonly string[]} names */
function chosen(names) {
  const some = names.filter((name) => asked.includes(name));
  return some.length > 0 ? some : names;
}

/** With this set, every nightly run executes all programs. */
const MAIN_SET = "newest";
const SAMPLE_PROGRAM = "socket.io";

/**
 * @param {string} set
 * @param {readonly string[]} programs
 * @param {string} [latest] The folder in which the latest releases of the set are installed.
 */
async function runPrograms(set, programs, latest) {
  const project = await makeProject(set, FOLDER, latest);
  // Extra CA certificates triple Node's startup time, and only a registry needs them.
  const env = { ...process.env, SET: set, NODE_EXTRA_CA_CERTS: "" };
  try {
    await each(programs, 2, async (program) => {
      const started = performance.now();
      const options = { cwd: project, timeoutMs: 900_000, env };
      const [command = "", ...args] = [...ownNetwork(), process.execPath, `${program}.mjs`];
      const outcome = await run(command, args, options);
      const claim = `${program} with the ${set} versions${latest ? " at their latest releases" : ""}`;
      process.stdout.write(`${claim}: ${Math.round((performance.now() - started) / 1000)} s\n`);
      assertions.that(outcome.code === 0, claim, describe(outcome));
    });
  } finally {
    rmSync(project, { recursive: true, force: true });
  }
}

/**
 * Prints the installed versions, so that a failure can be reproduced after the next release.
 * @type {(set: string, folder: string) => void}
 */
function printVersions(set, folder) {
  const { packages } = JSON.parse(readFileSync(join(folder, "package-lock.json"), "utf8"));
  const versions = Object.keys(packages[""].dependencies).map(
    (name) => `${name}@${packages[`node_modules/${name}`].version}`,
  );
  process.stdout.write(`latest releases of the ${set} versions: ${versions.join(" ")}\n`);
}

/**
 * Reports new major versions. They are not failures, because no adapter supports them yet.
 * @param {string} folder
 */
async function reportNewMajors(folder) {
  const options = { cwd: folder, timeoutMs: 600_000 };
  const outcome = await run("npm", ["outdated", "--json"], options);
  const { error, ...outdated } = JSON.parse(outcome.stdout);
  assertions.that(error === undefined, "npm lists the new major versions", describe(outcome));
  const majors = Object.entries(outdated).map(([name, { latest }]) => `${name}@${latest}`);
  reportFigure("major versions of frameworks that no set has", majors.join(" ") || "none");
}

const isAsked = asked.length > 0;
const isLatestOnly = asked.includes("--latest");
const assertions = new Assertions();
for (const [i, set] of chosen(SETS).entries()) {
  const programs = isAsked || isNightly ? chosen(PROGRAMS) : [SAMPLE_PROGRAM];
  const runsLocked = isAsked ? !isLatestOnly : set === MAIN_SET || hasTurn(SETS.length + i);
  if (runsLocked) await runPrograms(set, programs);
  if (!isLatestOnly && !hasTurn(i)) continue;
  const latest = await installLatest(set);
  try {
    printVersions(set, latest);
    if (set === "newest") await reportNewMajors(latest);
    await runPrograms(set, programs, latest);
  } finally {
    rmSync(latest, { recursive: true, force: true });
  }
}
assertions.conclude("frameworks");

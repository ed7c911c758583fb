/**
 * Promise: each adapter works with the oldest and the newest version of its framework that it claims, and with those in wide use.
 *
 * Runs each `programs/*.mjs` in each set of versions; a program passes if it ends by itself with 0. Needs a build.
 * Run it: `node checks/frameworks/check.mjs [SET…] [PROGRAM…]`. Without arguments, only the nightly run has all pairs.
 * @module
 */
import { readdirSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { isNightly } from "../../scripts/gate.mjs";
import { describe, each, run } from "../programs.mjs";
import { Assertions } from "../report.mjs";
import { root } from "../sources.mjs";
import { makeProject, nodeFor, SETS } from "./sets.mjs";

const FOLDER = join(root, "checks/frameworks/programs");
const PROGRAMS = readdirSync(FOLDER)
  .filter((file) => file.endsWith(".mjs"))
  .map((file) => basename(file, ".mjs"));

const asked = process.argv.slice(2);
const unknown = asked.filter((name) => !SETS.includes(name) && !PROGRAMS.includes(name));
if (unknown.length > 0) {
  throw new Error(`unknown: ${unknown.join(", ")}; there are ${[...SETS, ...PROGRAMS].join(", ")}`);
}

/** @param {readonly string[]} names */
function chosen(names) {
  const some = names.filter((name) => asked.includes(name));
  return some.length > 0 ? some : names;
}

/**
 * The gate runs each adapter with its newest framework, and the suites that only the set `common` has.
 * @type {(set: string, program: string) => boolean}
 */
function isInGate(set, program) {
  return set === "newest" || (set === "common" && ["keyv", "bentocache"].includes(program));
}

const isFull = isNightly || asked.length > 0;
const assertions = new Assertions();
for (const set of chosen(SETS)) {
  const programs = chosen(PROGRAMS).filter((program) => isFull || isInGate(set, program));
  if (programs.length === 0) continue;
  const project = await makeProject(set, FOLDER);
  try {
    await each(programs, 2, async (program) => {
      const started = performance.now();
      const options = { cwd: project, timeoutMs: 900_000, env: { ...process.env, SET: set } };
      const outcome = await run(nodeFor(set), [`${program}.mjs`], options);
      const claim = `${program} with the ${set} versions`;
      process.stdout.write(`${claim}: ${Math.round((performance.now() - started) / 1000)} s\n`);
      assertions.that(outcome.code === 0, claim, describe(outcome));
    });
  } finally {
    rmSync(project, { recursive: true, force: true });
  }
}
assertions.conclude("frameworks");

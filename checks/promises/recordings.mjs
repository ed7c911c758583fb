/**
 * Promise: `hearsay replay` shows complete recordings of every format version since 8.
 * `recordings/<version>/` holds a recording of a node and one of a simulated world, both written by
 * a commit that used that format version.
 * @module
 */
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, each, run } from "../gate/programs.mjs";
import { BASELINES, commandOf, copyPrograms, runProgram } from "./baseline.mjs";
import { frozenFiles, writeFiles } from "./frozen.mjs";

/** @typedef {import("./baseline.mjs").Assertions} Assertions */
/** @typedef {import("./baseline.mjs").Comparison} Comparison */

const recordingsFolder = fileURLToPath(new URL("recordings", import.meta.url));
export const RECORDINGS = ["node.recording", "world.recording"];

/** The format version of release 0.1. Its recordings are stored with the files of that baseline. */
const BASELINE_VERSION = 8;

/**
 * The name suffix of a sample whose format changed again before a release. Such a sample is only
 * displayed, and its replay is not compared with the recording.
 */
const EARLY = "-early";

/** @type {Promise<{ version: number }> | undefined} */
let asked;

/**
 * Returns the format version that the current packages write. The result is cached.
 * @param {string} folder A folder inside the project that has the current packages.
 */
async function versionToday(folder) {
  if (asked === undefined) copyPrograms(folder);
  asked ??= runProgram(folder, "recording-version.mjs", []);
  return (await asked).version;
}

/**
 * @param {Comparison} comparison
 * @param {Assertions} assertions
 */
export async function checkRecordings({ today, work }, assertions) {
  const version = await versionToday(work);
  const samples = readdirSync(recordingsFolder);
  for (let old = BASELINE_VERSION + 1; old <= version; old++) {
    assertions.that(
      samples.includes(`${old}`),
      `there are recordings of version ${old}`,
      "README.md in this folder explains how to write them",
    );
  }
  await each(samples, 2, async (name) => {
    const folder = join(work, name);
    writeFiles(frozenFiles(`recordings/${name}`), folder);
    for (const file of RECORDINGS) {
      await checkRecording(`version ${name}`, commandOf(today), folder, file, assertions);
    }
  });
}

/**
 * Checks the recordings that each release has written.
 * @param {Comparison} comparison
 * @param {Assertions} assertions
 */
export async function checkStoredRecordings({ today, work }, assertions) {
  await each(BASELINES, 2, async (name) => {
    const folder = join(work, name);
    writeFiles(frozenFiles(`baselines/${name}/stored`), folder);
    for (const file of RECORDINGS)
      await checkRecording(name, commandOf(today), folder, file, assertions);
  });
}

/**
 * Checks that a recording is shown completely. If a node's recording has the current format
 * version, replaying it must also reproduce the recorded behaviour.
 * @param {string} name
 * @param {string} command
 * @param {string} cwd
 * @param {string} file
 * @param {Assertions} assertions
 */
async function checkRecording(name, command, cwd, file, assertions) {
  const written = readFileSync(join(cwd, file), "utf8");
  const inputs = written.split('"record":"input"').length - 1;
  const args = [command, "replay", file, "--json"];
  const outcome = await run(process.execPath, args, { cwd, timeoutMs: 60_000 });
  const shown = outcome.stdout.split("\n").filter((line) => line.includes('"input":{'));
  const isWhole = outcome.code !== null && outcome.code <= 1 && shown.length === inputs;
  assertions.that(
    isWhole,
    `\`hearsay replay\` shows the whole ${file} of ${name}`,
    `${shown.length} of ${inputs} inputs; ${describe({ ...outcome, stdout: "" })}`,
  );
  const { version, kind } = JSON.parse(written.slice(9, written.indexOf("\n")));
  if (!isWhole || kind !== "node" || name.endsWith(EARLY)) return;
  if (version !== (await versionToday(cwd))) return;
  const different = shown.find((line) => line.includes('"difference":{'));
  assertions.that(
    outcome.code === 0,
    `a node runs ${file} of ${name} again and does the same`,
    `the first difference: ${different ?? "none"}`,
  );
}

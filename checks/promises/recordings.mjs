/**
 * Promise: `hearsay replay` shows complete recordings of every released format.
 * `samples/recordings/<format>/` has a recording of a node and one of a simulated world.
 * @module
 */
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, each, run } from "../gate/programs.mjs";
import { commandOf, must } from "./baseline.mjs";
import { sample, samplesFolder } from "./samples.mjs";

export const RECORDINGS = ["node.recording", "world.recording"];

const STORY = "cluster a b c preset=local seed=3\nrun 1s\nkill b\nrun 10s\n";

/**
 * Writes `world.recording` into a folder.
 * @param {import("./baseline.mjs").Project} project
 * @param {string} folder
 * @returns {Promise<string>} The format, which the first line states after a checksum.
 */
export async function recordWorld(project, folder) {
  writeFileSync(join(folder, "story.scenario"), STORY);
  const args = ["sim", "run", "story.scenario", "--trace", "world.recording"];
  await must(process.execPath, [commandOf(project), ...args], folder);
  const text = readFileSync(join(folder, "world.recording"), "utf8");
  return `${JSON.parse(text.slice(text.indexOf("{"), text.indexOf("\n"))).version}`;
}

/**
 * Checks that each recording is shown completely. Replaying a node's recording in today's format
 * must also reproduce the recorded behaviour.
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {import("./baseline.mjs").Assertions} assertions
 */
export async function checkRecordings({ today, work }, assertions) {
  const current = await recordWorld(today, work);
  const formats = readdirSync(join(samplesFolder, "recordings"));
  assertions.that(
    formats.includes(current),
    `there are recordings of format ${current}`,
    "README.md in this folder explains how to write them",
  );
  const files = formats.flatMap((format) => RECORDINGS.map((file) => ({ format, file })));
  await each(files, 2, async ({ format, file }) => {
    const written = sample(`recordings/${format}/${file}.gz`);
    const copy = `${format}-${file}`;
    writeFileSync(join(work, copy), written);
    const args = [commandOf(today), "replay", copy, "--json"];
    const outcome = await run(process.execPath, args, { cwd: work, timeoutMs: 60_000 });
    const inputs = written.toString().split('"record":"input"').length - 1;
    const shown = outcome.stdout.split("\n").filter((line) => line.includes('"input":{'));
    const isWhole = outcome.code !== null && outcome.code <= 1 && shown.length === inputs;
    assertions.that(
      isWhole,
      `\`hearsay replay\` shows the whole ${file} of format ${format}`,
      `${shown.length} of ${inputs} inputs; ${describe({ ...outcome, stdout: "" })}`,
    );
    if (!isWhole || format !== current || file !== "node.recording") return;
    const different = shown.find((line) => line.includes('"difference":{'));
    assertions.that(
      outcome.code === 0,
      `a node runs ${file} of format ${format} again and does the same`,
      `the first difference: ${different ?? "none"}`,
    );
  });
}

/**
 * Writes sample recordings with the code of a given commit. Later commits use them to prove that
 * they can still show that version of the format. README.md in this folder explains when and how to
 * run this script.
 * @module
 */
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { describe, run } from "../gate/programs.mjs";
import { commandOf, copyPrograms, runProgram } from "./baseline.mjs";
import { freeze } from "./frozen.mjs";
import { RECORDINGS } from "./recordings.mjs";
import { record } from "./write-stored.mjs";

const STORY = "cluster a b c preset=local seed=3\nrun 1s\nkill b\nrun 10s\n";

const [checkout] = process.argv.slice(2);
if (checkout === undefined) {
  throw new Error("usage: node write-recordings.mjs CHECKOUT");
}
/**
 * A checkout has its own packages in `node_modules`, just like a project that has installed them.
 */
const project = { folder: resolve(checkout), manifests: [] };
const work = mkdtempSync(join(tmpdir(), "hearsay-recordings-"));
try {
  symlinkSync(join(project.folder, "node_modules"), join(work, "node_modules"), "junction");
  await record(project, work);
  writeFileSync(join(work, "story.scenario"), STORY);
  const args = ["sim", "run", "story.scenario", "--trace", "world.recording"];
  const traced = await run(process.execPath, [commandOf(project), ...args], {
    cwd: work,
    timeoutMs: 60_000,
  });
  if (traced.code !== 0) throw new Error(describe(traced));
  copyPrograms(work);
  const { version } = await runProgram(work, "recording-version.mjs", []);
  const folder = `recordings/${version}`;
  freeze(folder, new Map(RECORDINGS.map((file) => [file, readFileSync(join(work, file))])));
  process.stdout.write(`${folder}: written\n`);
} finally {
  rmSync(work, { recursive: true });
}

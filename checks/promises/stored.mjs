/**
 * Promise: the current version reads the same content from the files that releases wrote: snapshots
 * of maps, sets and counters, keyrings, configuration and tag files, Serf's snapshots, votes and
 * scenarios. The files are samples, or the previous release writes them during the check.
 * @module
 */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { startAgent } from "./agent.mjs";
import { copyPrograms, readJson, runProgram } from "./baseline.mjs";
import { eventually } from "./member.mjs";
import { copySample, jsonSample, sample } from "./samples.mjs";
import { checkSerfFiles } from "./serf-files.mjs";

/**
 * @typedef {import("./baseline.mjs").Assertions} Assertions
 * @typedef {import("./baseline.mjs").Comparison} Comparison
 */

/**
 * @param {Comparison} comparison
 * @param {Assertions} assertions
 */
export async function checkFiles({ name, old, today, work }, assertions) {
  copyPrograms(work);
  copySample("snapshots/format-2", join(work, "format 2"));
  const contents = {
    "format 2": jsonSample("snapshots/format-2.json"),
    [name]: await runProgram(old.folder, "write-maps.mjs", [join(work, name)]),
  };
  for (const [folder, content] of Object.entries(contents)) {
    const maps = await runProgram(work, "read-maps.mjs", [folder]);
    for (const [map, entries] of Object.entries(content)) {
      assertions.that(
        isDeepStrictEqual(maps[map], entries),
        `a program reads the snapshot of ${map} of ${folder}`,
        `expected ${JSON.stringify(entries)}\ngot      ${JSON.stringify(maps[map])}`,
      );
    }
  }
  await checkAgent(today, join(work, "agent"), assertions);
  await checkSerfFiles(today, join(work, "serf"), assertions);
}

/**
 * Checks that voters resume from their files: they remember that a tick has run, and their tokens
 * increase although the wall clock has been set back.
 * @param {Comparison} comparison
 * @param {Assertions} assertions
 */
export async function checkVotes({ name, old, work }, assertions) {
  copyPrograms(work);
  /** @type {(folder: string, written: { tokens: number[] }) => Promise<void>} */
  const check = async (folder, { tokens }) => {
    const last = Math.max(...tokens);
    const today = await runProgram(work, "use-votes.mjs", [folder, "2020-01-01"]);
    assertions.that(
      today.runs === 0 && Math.min(...today.tokens) > last && !today.lostMemory,
      `voters continue from the votes in ${folder}`,
      `expected no run of the tick, and tokens above ${last}; got ${JSON.stringify(today)}`,
    );
  };
  const ofSamples = ["votes/first", "votes/processes"].map((folder) => {
    copySample(folder, join(work, folder));
    return check(folder, jsonSample(`${folder}/content.json`));
  });
  const ofRelease = runProgram(old.folder, "use-votes.mjs", [join(work, name)]);
  await Promise.all([...ofSamples, ofRelease.then((written) => check(name, written))]);
}

/**
 * Starts an agent with the stored configuration file, which refers to the keyring and the
 * snapshots.
 * @param {import("./baseline.mjs").Project} today
 * @param {string} cwd
 * @param {Assertions} assertions
 */
async function checkAgent(today, cwd, assertions) {
  copySample("agent", cwd);
  copySample("snapshots/format-2", join(cwd, "maps"));
  const fingerprints = jsonSample("agent/fingerprints.json");
  const agent = await startAgent(today, "web-1", ["--config", "agent.json"], cwd);
  try {
    const { tag } = readJson(cwd, "agent.json");
    const { tags } = await agent.ask("/v1/self");
    assertions.that(
      Object.entries(tag).every(([key, value]) => tags[key] === value),
      "an agent starts with a stored configuration file",
      `expected the tags ${JSON.stringify(tag)}, got ${JSON.stringify(tags)}`,
    );
    const { keys } = await agent.ask("/v1/keys");
    assertions.that(
      isDeepStrictEqual(keys, fingerprints),
      "an agent reads a keyring",
      `expected ${JSON.stringify(fingerprints)}, got ${JSON.stringify(keys)}`,
    );
    const stored = ["flags", "hits", "tags"];
    const opened = async () => {
      const { maps } = await agent.ask("/v1/maps");
      return stored.filter((map) => maps.some((/** @type {any} */ one) => one.name === map));
    };
    await eventually(stored, opened, "the maps of the snapshots");
    const { entries } = await agent.ask("/v1/maps/flags");
    const { value } = await agent.ask("/v1/counters/hits");
    const { elements } = await agent.ask("/v1/sets/tags");
    const { flags, hits, tags: all } = jsonSample("snapshots/format-2.json");
    assertions.that(
      entries.length === Object.keys(flags).length &&
        value === hits &&
        isDeepStrictEqual(elements.toSorted(), all),
      "an agent reads snapshots",
      `got ${entries.length} flags, ${value} hits and ${elements.length} tags`,
    );
  } finally {
    await agent.end("SIGTERM");
  }
}

/**
 * Checks that every command of the stored scenarios is still understood, and that the cluster
 * reaches the same outcome. The timing of events may change, because it depends on the protocols.
 * @param {Comparison} comparison
 * @param {Assertions} assertions
 */
export async function checkScenarios({ work }, assertions) {
  copySample("scenarios", join(work, "scenarios"));
  copyPrograms(work);
  const told = await runProgram(work, "run-scenarios.mjs", ["scenarios"]);
  for (const file of readdirSync(join(work, "scenarios"))) {
    const expected = essenceOf(sample(`scenarios/${file}`).toString());
    const seen = essenceOf(told[file]);
    assertions.that(
      seen === expected,
      `${file} runs and ends as it did`,
      `expected:\n${expected}\ngot:\n${seen}`,
    );
  }
}

const CONCLUSION =
  /live nodes agree|none missing|all the same|judge as it is|know what they come to|read the same of all/u;

/**
 * Reduces a scenario to its commands and to the output lines that state a final outcome, such as
 * "live nodes agree".
 * @param {string} text
 */
export function essenceOf(text) {
  const blocks = text.trimEnd().split("\n\n");
  const kept = blocks.map((block) => {
    const [commands = "", answers = ""] = block.split(/^----$/mu);
    const conclusions = answers.split("\n").filter((line) => CONCLUSION.test(line));
    return commands + conclusions.join("\n");
  });
  return kept.join("\n");
}

/**
 * Promise: the current version reads the same content from the files that earlier versions wrote:
 * snapshots of maps, sets and counters, keyrings, configuration and tag files, Serf snapshots,
 * votes and scenarios. `recordings.mjs` checks their recordings.
 * @module
 */
import { cpSync, existsSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { startAgent } from "./agent.mjs";
import { BASELINES, copyPrograms, readJson, runProgram } from "./baseline.mjs";
import { frozenFiles, writeFiles } from "./frozen.mjs";
import { eventually } from "./member.mjs";
import { checkSerfFiles } from "./serf-files.mjs";

/** @typedef {import("./baseline.mjs").Assertions} Assertions */

/**
 * @param {string} name The version that wrote the files.
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {Assertions} assertions
 */
export async function checkStored(name, { today, work }, assertions) {
  writeFiles(frozenFiles(`baselines/${name}/stored`), work);
  const content = readJson(work, "content.json");
  copyPrograms(work);
  // Use a copy, because nodes write into the directories that they read.
  cpSync(join(work, "maps"), join(work, "maps-of-a-program"), { recursive: true });
  const maps = await runProgram(work, "read-maps.mjs", ["maps-of-a-program"]);
  for (const [map, entries] of Object.entries(content.maps)) {
    assertions.that(
      isDeepStrictEqual(maps[map], entries),
      `a program reads the snapshot of ${map} that ${name} wrote`,
      `expected ${JSON.stringify(entries)}\ngot      ${JSON.stringify(maps[map])}`,
    );
  }
  await checkAgent(name, today, work, content, assertions);
  // The agent of 0.1 wrote no Serf files.
  if (existsSync(join(work, "serf")))
    await checkSerfFiles(name, today, join(work, "serf"), assertions);
  // Versions before 0.3 have no agreement protocol, and so wrote no votes.
  if (existsSync(join(work, "votes"))) await checkVotes(name, work, assertions);
}

/**
 * Checks that voters resume from their files: they remember that a tick has run, and their tokens
 * increase although the wall clock has been set back.
 * @param {string} name
 * @param {string} work
 * @param {Assertions} assertions
 */
async function checkVotes(name, work, assertions) {
  const last = Math.max(...readJson(join(work, "votes"), "content.json").tokens);
  const today = await runProgram(work, "use-votes.mjs", ["votes", "2020-01-01"]);
  assertions.that(
    today.runs === 0 && Math.min(...today.tokens) > last && !today.lostMemory,
    `voters continue from the votes that ${name} wrote`,
    `expected no run of the tick, and tokens above ${last}; got ${JSON.stringify(today)}`,
  );
}

/**
 * Starts an agent with the stored configuration file, which refers to the keyring and the
 * snapshots.
 * @param {string} name
 * @param {import("./baseline.mjs").Project} today
 * @param {string} cwd
 * @param {any} content
 * @param {Assertions} assertions
 */
async function checkAgent(name, today, cwd, content, assertions) {
  const agent = await startAgent(today, "web-1", ["--config", "agent.json"], cwd);
  try {
    const { tag } = readJson(cwd, "agent.json");
    const { tags } = await agent.ask("/v1/self");
    assertions.that(
      Object.entries(tag).every(([key, value]) => tags[key] === value),
      `an agent starts with a file of options of ${name}`,
      `expected the tags ${JSON.stringify(tag)}, got ${JSON.stringify(tags)}`,
    );
    const { keys } = await agent.ask("/v1/keys");
    assertions.that(
      isDeepStrictEqual(keys, content.keys),
      `an agent reads a keyring of ${name}`,
      `expected ${JSON.stringify(content.keys)}, got ${JSON.stringify(keys)}`,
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
    const { flags, hits, tags: all } = content.maps;
    assertions.that(
      entries.length === Object.keys(flags).length &&
        value === hits &&
        isDeepStrictEqual(elements.toSorted(), all),
      `an agent reads the snapshots of ${name}`,
      `got ${entries.length} flags, ${value} hits and ${elements.length} tags`,
    );
  } finally {
    await agent.end("SIGTERM");
  }
}

/**
 * Checks that every command of the stored scenarios is still understood, and that the cluster
 * reaches the same outcome. The timing of events may change, because it depends on the protocols.
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {Assertions} assertions
 */
export async function checkScenarios({ work }, assertions) {
  /**
   * Scenarios with the same commands and outcomes run only once.
   * @type {Map<string, [string, Buffer]>}
   */
  const distinct = new Map();
  for (const name of BASELINES) {
    for (const [file, content] of frozenFiles(`baselines/${name}/stored/scenarios`)) {
      distinct.set(claimsOf(content.toString()), [`${name}-${file}`, content]);
    }
  }
  writeFiles(distinct.values(), join(work, "scenarios"));
  copyPrograms(work);
  const told = await runProgram(work, "run-scenarios.mjs", ["scenarios"]);
  for (const [file, content] of distinct.values()) {
    const expected = essenceOf(content.toString());
    const seen = essenceOf(told[file]);
    assertions.that(
      seen === expected,
      `${file} runs and ends as it did`,
      `expected:\n${expected}\ngot:\n${seen}`,
    );
  }
}

/**
 * Returns a key that is equal for two scenarios that differ only in comments and timing.
 * @param {string} text
 */
function claimsOf(text) {
  const lines = essenceOf(text).split("\n");
  return lines.filter((line) => line !== "" && !line.startsWith("#")).join("\n");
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

/**
 * Promise: the current agent can open the files that an earlier agent wrote as a replacement for
 * Serf: the configuration, the tags, the keyring and the snapshot.
 * @module
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { startAgent } from "./agent.mjs";
import { readJson } from "./baseline.mjs";
import { until } from "./programs/shared.mjs";

/** @typedef {import("./baseline.mjs").Project} Project */

const KEY = Buffer.alloc(32, 51).toString("base64");
const TAGS = { role: "db", place: "naïve 鍵" };
/** Several of these agents run at once, so none may use Serf's default RPC port. */
const OPTIONS = ["--serf-config", "serf.json", "--rpc-addr", "127.0.0.1:0"];
const CONFIGURATION = {
  node_name: "web-1",
  tags_file: "tags.json",
  keyring_file: "keyring.json",
  snapshot_path: "serf.snapshot",
  reconnect_timeout: "1h30m",
};

/**
 * Writes the files by running an agent that sets tags, joins another member, receives events, and
 * exits without leaving the cluster.
 * @param {Project} project
 * @param {string} folder
 */
export async function writeSerfFiles(project, folder) {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  writeFileSync(join(folder, "serf.json"), `${JSON.stringify(CONFIGURATION, null, 2)}\n`);
  writeFileSync(join(folder, "keyring.json"), JSON.stringify([KEY]));
  const peer = await startAgent(project, "peer", ["--encrypt", KEY]);
  try {
    const agent = await startAgent(project, "web-1", [...OPTIONS, "--join", peer.address], folder);
    try {
      await agent.ask("/v1/tags", { tags: TAGS }, "PUT");
      for (const version of [1, 2, 3, 4, 5]) await agent.ask("/v1/serf/events/deploy", version);
      await until("the snapshot is written", () => {
        return snapshotIn(folder).includes("alive: peer") && eventClockIn(folder) >= 5;
      });
    } finally {
      await agent.end("SIGTERM");
    }
  } finally {
    await peer.end("SIGKILL");
  }
}

/**
 * @param {string} name
 * @param {Project} today
 * @param {string} folder A copy of what `writeSerfFiles` wrote.
 * @param {import("./baseline.mjs").Assertions} assertions
 */
export async function checkSerfFiles(name, today, folder, assertions) {
  const peer = await startAgent(today, "peer", ["--encrypt", KEY]);
  try {
    // Update the peer's address in the snapshot, because its port differs in each run.
    const snapshot = snapshotIn(folder).replaceAll(/(?<=^alive: peer ).*$/gmu, peer.address);
    writeFileSync(join(folder, "serf.snapshot"), snapshot);
    const [written, clock] = [readJson(folder, "tags.json"), eventClockIn(folder)];
    const agent = await startAgent(today, "web-1", OPTIONS, folder);
    /** @type {(claim: string, holds: () => boolean | Promise<boolean>) => Promise<void>} */
    const expect = (claim, holds) =>
      until(claim, holds, 45_000).then(
        () => assertions.that(true, claim),
        (error) => assertions.that(false, claim, String(error)),
      );
    try {
      const { tags } = await agent.ask("/v1/self");
      assertions.that(
        isDeepStrictEqual(tags, TAGS),
        `an agent reads a file of tags of ${name}`,
        `the file has ${JSON.stringify(written)}, the agent ${JSON.stringify(tags)}`,
      );
      await expect(`an agent joins the member in Serf's snapshot of ${name}`, async () => {
        return (await peer.ask("/v1/members")).members.length === 2;
      });
      await agent.ask("/v1/serf/events/deploy", 6);
      await expect(`an agent goes on with the clock in Serf's snapshot of ${name}`, () => {
        return eventClockIn(folder) > clock;
      });
    } finally {
      await agent.end("SIGKILL");
    }
  } finally {
    await peer.end("SIGKILL");
  }
}

/** @param {string} folder */
function snapshotIn(folder) {
  return readFileSync(join(folder, "serf.snapshot"), "utf8");
}

/** @param {string} folder */
function eventClockIn(folder) {
  return Number(
    snapshotIn(folder)
      .match(/(?<=^event-clock: )\d+$/gmu)
      ?.at(-1) ?? 0,
  );
}

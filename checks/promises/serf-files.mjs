/**
 * Promise: the current agent can open the files that an earlier agent wrote as a replacement for
 * Serf: the configuration, the tags, the keyring and the snapshot.
 * @module
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { startAgent } from "./agent.mjs";
import { readJson } from "./baseline.mjs";
import { until } from "./programs/shared.mjs";
import { copySample } from "./samples.mjs";

/** @typedef {import("./baseline.mjs").Project} Project */

const KEY = Buffer.alloc(32, 51).toString("base64");
const TAGS = { role: "db", place: "naïve 鍵" };
/** Other agents run at the same time, so this one must not use Serf's default RPC port. */
const OPTIONS = ["--serf-config", "serf.json", "--rpc-addr", "127.0.0.1:0"];

/**
 * @param {Project} today
 * @param {string} folder The folder in which the agent runs.
 * @param {import("./baseline.mjs").Assertions} assertions
 */
export async function checkSerfFiles(today, folder, assertions) {
  copySample("serf", folder);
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
        "an agent reads a file of tags",
        `the file has ${JSON.stringify(written)}, the agent ${JSON.stringify(tags)}`,
      );
      await expect("an agent joins the member in Serf's snapshot", async () => {
        return (await peer.ask("/v1/members")).members.length === 2;
      });
      await agent.ask("/v1/serf/events/deploy", 6);
      await expect("an agent continues the clock in Serf's snapshot", () => {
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

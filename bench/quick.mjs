/**
 * Runs benchmarks one after another, with a few rounds each.
 *
 *     npm run bench [-- --go FILE]   runs the comparisons with Redis, NATS and memberlist, and
 *                                    prints their summary table; takes about eight minutes
 *     npm run bench -- name…         runs the named comparisons, or `core`, `sim` or `rumor`
 *
 * The comparisons need `redis-server`, `nats-server` and idle cores. `--go` names the memberlist
 * program that `membership/cluster.mjs` describes.
 * @see docs/benchmarks.md
 * @module
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { GOALS_FILE, printGoals } from "./harness/goals.mjs";

const asked = process.argv.slice(2);
const go = asked.includes("--go") ? asked.splice(asked.indexOf("--go"), 2) : [];
const idleFloor = ["--peer", `floor=${join(import.meta.dirname, "membership/idle-floor.mjs")}`];

const COMPARISONS = {
  sessions: ["adapters/sessions.mjs"],
  locks: ["locks/locks.mjs", "rates", "3", "--ms", "1000"],
  topics: [
    "messaging/topics-brokers.mjs",
    "10000",
    "4",
    "--rounds",
    "3",
    "--systems",
    "hearsay,nats",
  ],
  idle: [
    "membership/cluster.mjs",
    "100",
    "1",
    "--rest-only",
    "--memory",
    "--together",
    ...idleFloor,
    ...go,
  ],
  "large-maps": ["maps/large-maps.mjs"],
  snapshots: ["maps/snapshots.mjs"],
  tenants: ["maps/tenants.mjs"],
  cli: ["startup/cli.mjs", "15", "members", "kv get"],
};

const BENCHES = {
  ...COMPARISONS,
  core: ["membership/core.mjs", "1"],
  sim: ["toolkit/sim.mjs", "1", "objects-100", "objects-1000", "bytes-100", "sealed-100"],
  rumor: ["toolkit/rumor.mjs", "4", "10000", "100000"],
};

const unknown = asked.filter((name) => !Object.hasOwn(BENCHES, name));
if (unknown.length > 0) {
  console.error(
    `no bench named ${unknown.join(", ")}; there are ${Object.keys(BENCHES).join(", ")}`,
  );
  process.exit(2);
}
const folder = mkdtempSync(join(tmpdir(), "hearsay-bench-"));
const env = { ...process.env, [GOALS_FILE]: join(folder, "goals.ndjson") };
for (const name of asked.length > 0 ? asked : Object.keys(COMPARISONS)) {
  console.log(`\n# ${name}\n`);
  const [file, ...options] = BENCHES[name];
  const path = fileURLToPath(new URL(file, import.meta.url));
  const { status } = spawnSync(process.execPath, [path, ...options], { env, stdio: "inherit" });
  if (status !== 0) process.exitCode = 1;
}
printGoals(env[GOALS_FILE]);
rmSync(folder, { recursive: true });

/**
 * Runs parts 3d and 3e of Fly.io's Gossip Glomers challenges: broadcast among 25 processes, with
 * 100 ms of delay and 100 operations per second, for 20 s.
 *
 *     npm run build && node bench/toolkit/gossip-glomers.mjs [batchMs…] [--rounds 3]
 *
 * @see docs/results/maelstrom.md
 * @module
 */
import { runTest } from "../../interop/maelstrom/driver.mjs";
import { option } from "../harness/children.mjs";
import { printMachine, quantile, spread, table } from "../harness/measure.mjs";

const args = process.argv.slice(2);
const seeds = Array.from({ length: Number(option(args, "rounds", 3)) }, (_, i) => i + 1);
const batches = args.length > 0 ? args.map(Number) : [0, 200];
const TEST = { workload: "broadcast", nodes: 25, seconds: 20, rate: 100, latencyMs: 100 };

printMachine();
const rows = [];
for (const batchMs of batches) {
  const runs = [];
  for (const seed of seeds) {
    const run = await runTest({ ...TEST, batchMs, seed, countsRecovery: true });
    if (run.problems.length > 0) throw new Error(`${run.problems.join("\n")}\n${run.log}`);
    runs.push(run);
  }
  rows.push([
    String(batchMs),
    spread(runs.map((run) => run.messagesPerOperation)),
    ...[0.5, 1].map((q) => spread(runs.map((run) => quantile(run.latenciesMs, q)))),
  ]);
}
table(["batch, ms", "messages an operation", "median, ms", "worst, ms"], rows);

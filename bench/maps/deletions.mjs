/**
 * Measures how long deletions in a large map block the event loop: expiry, `clear()`, and the
 * removal of the resulting tombstones.
 *
 *     npm run build && node bench/maps/deletions.mjs [keys=1000000] [--conflict observed-remove]
 *
 * All keys expire in the same millisecond. `event-loop.mjs` defines the longest block.
 * @module
 */
import { setImmediate as nextIteration, setTimeout as sleep } from "node:timers/promises";
import { createNode, textEncoding } from "hearsay";
import { option } from "../harness/children.mjs";
import { longestBlockOfFloor, watchLoop } from "../harness/event-loop.mjs";
import { printMachine, table } from "../harness/measure.mjs";

const args = process.argv.slice(2);
const conflict = option(args, "conflict", "last-writer-wins");
const [keys = 1_000_000] = args.map(Number);
/** This is longer than it takes to write or delete all keys. */
const PHASE_MS = 10_000 + keys / 50;

async function fill(map, expiresAt) {
  for (let i = 0; i < keys; i++) {
    await map.set(`key:${i}`, "x".repeat(100), expiresAt && { ttlMs: expiresAt - Date.now() });
    if (i % 1000 === 0) await nextIteration();
  }
}

/** Measures the time from the first change of `read()` until `read()` returns 0. */
async function measure(name, read, act = () => {}) {
  const before = read();
  const end = watchLoop();
  let startedAt = performance.now();
  for (const acting = act(); read() === before; await sleep(10)) {
    startedAt = performance.now();
    await acting;
  }
  while (read() > 0) await sleep(10);
  const { longestMs, longestCpuMs } = end();
  const figures = [performance.now() - startedAt, longestMs, longestCpuMs];
  return [name, ...figures.map((ms) => ms.toFixed(0))];
}

printMachine();
const maps = { forgetAfterMs: PHASE_MS, maxBytes: 2 ** 32 };
const node = createNode({ name: "bench", bind: "127.0.0.1:0", secret: false, maps });
node.on("trouble", ({ error }) => console.error(error));
await node.start();
const map = node.map("bench", { encoding: textEncoding, conflict });
await map.ready();
const rows = [];
await fill(map);
rows.push(
  await measure(
    "clear()",
    () => map.size,
    () => map.clear(),
  ),
);
rows.push(await measure("removing tombstones", () => map.view().deleted));
await fill(map, Date.now() + PHASE_MS);
rows.push(await measure("expiry", () => map.size));
await node.stop();
table([`${keys} keys, ms`, "time", "longest block", "its CPU"], rows);
console.log(`Longest block of the floor, ms: ${(await longestBlockOfFloor(5000)).toFixed(0)}`);

// Starts three voters that store their votes in the given directory. They run one tick, take one
// lock, print the outcome, and crash. They must crash, because a voter that shuts down gracefully
// gives up its vote.
import { join } from "node:path";

const [directory = "", wallClock] = process.argv.slice(2);
// A new ring takes its first token from the wall clock. With the clock set to the past, a greater
// token can come only from the stored votes.
if (wallClock !== undefined) Date.now = () => Date.parse(wallClock);
// Import the library only after that, because it captures `Date.now` when it is loaded.
const { createNode } = await import("hearsay");

/** @type {import("hearsay").HearsayNode[]} */
const nodes = [];
/** @type {string[]} */
const troubles = [];
for (const name of ["ann", "bob", "cy"]) {
  const node = createNode({
    name,
    bind: "127.0.0.1:0",
    seeds: nodes.map(({ address }) => address),
    maps: { snapshots: join(directory, name) },
  });
  node.on("trouble", ({ error }) => void troubles.push(`${/** @type {any} */ (error).code}`));
  await node.start();
  await node.ready();
  nodes.push(node);
}
const rings = nodes.map((node) => node.ring("billing", { policy: "majority" }));
await Promise.all(rings.map((ring) => ring.ready()));
const ticks = await Promise.all(rings.map((ring) => ring.once("report", { ttlMs: 86_400_000 })));
const options = /** @type {const} */ ({ ring: "billing", policy: "majority" });
const tokens = [];
for (const node of nodes) tokens.push(await node.lock("invoice", ({ token }) => token, options));
const runs = ticks.filter(Boolean).length;
console.log(JSON.stringify({ runs, tokens, lostMemory: troubles.includes("ERR_MEMORY_LOST") }));
process.exit();

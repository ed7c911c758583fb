// Gives up the frugal settings of V8 once the agent holds much: they would then make its turns of the event loop long.
//
// With `--optimize-for-size`, each full collection moves megabytes while the program waits, and drops code that must be compiled
// again. In the smallest young generation, one large value outlives several collections, and soon causes a full one.
"use strict";

const { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } = require("node:v8");

/** Twice what an idle agent has. */
const LARGE_HEAP_BYTES = 24 << 20;
/** Both halves. V8's own limit is 32 MiB, and a collection of those took 14 ms. */
const YOUNG_BYTES = 8 << 20;

/** V8's defaults. Like the agent's own values, they are only set for the V8 of Node 20. */
const FLAGS_OF_V8_11 = ["--interrupt-budget=135168", "--max-bytecode-size-for-early-opt=81"];

// It reports each full collection, and needs no timer.
const collections = new FinalizationRegistry(() => {
  if (getHeapStatistics().used_heap_size < LARGE_HEAP_BYTES) collections.register({});
  else favourSpeed();
});
collections.register({});
// A registry that is collected itself calls nothing.
module.exports = collections;

function favourSpeed() {
  setFlagsFromString("--no-optimize-for-size");
  if (!process.versions.v8.startsWith("11.")) return;
  for (const flag of [...FLAGS_OF_V8_11, "--no-flush-bytecode"]) setFlagsFromString(flag);
  // V8 reads the limit of the young generation only at its start, but the factor of its growth each time.
  let factor = 1;
  const { PerformanceObserver } = require("node:perf_hooks");
  new PerformanceObserver(() => {
    const young = getHeapSpaceStatistics().find((space) => space.space_name === "new_space");
    const wanted = young.space_size < YOUNG_BYTES ? 2 : 1;
    if (wanted !== factor) setFlagsFromString(`--semi-space-growth-factor=${(factor = wanted)}`);
  }).observe({ type: "gc" });
}

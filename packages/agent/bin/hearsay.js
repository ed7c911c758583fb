#!/usr/bin/env node
// The command's stable place: npm links it before the first build has made dist.
"use strict";

/**
 * An agent runs beside what matters, for months: memory is dearer than its speed. What is said here is what V8 does with
 * an agent at rest; one that is asked thousands of times a second is optimized as any program is, some seconds later.
 */
const FLAGS = ["--optimize-for-size"];

/** For the V8 of Node 20, with which they were measured: another might not know them, and say so on every start. */
const FLAGS_OF_V8_11 = [
  // A function is optimized when it has run for some times so many bytes of bytecode, in place of 66 KiB. Neither the
  // start nor a day at rest is worth the four megabytes of the compiler that are touched for the first of them.
  "--interrupt-budget=20000000",
  // And no sooner if it is small: those that Node has used itself until here still have the usual budget.
  "--max-bytecode-size-for-early-opt=0",
  // The young generation stays as small as it begins.
  "--semi-space-growth-factor=1",
];

// Before anything is loaded, which takes a while.
// On SIGUSR1 Node opens its debugger, and through it other users of this machine could run code as this process.
process.on("SIGUSR1", () => {});
const isNode = process.versions.bun === undefined && process.versions.deno === undefined;
const isAgent = process.argv[2] === "agent";
if (isAgent) {
  // Until the agent listens itself, there is nothing to leave. Without a listener, the first process of a container ignores these.
  for (const signal of ["SIGINT", "SIGTERM"]) {
    process.on(signal, () => process.listenerCount(signal) > 1 || process.exit(0));
  }
  // SIGHUP asks a service to read its options again, and this one has not read them yet. In a terminal that closes, it ends.
  if (!require("node:tty").isatty(0)) process.on("SIGHUP", () => {});
  const more = process.versions.v8.startsWith("11.") ? FLAGS_OF_V8_11 : [];
  const { setFlagsFromString } = require("node:v8");
  for (const flag of [...FLAGS, ...more]) setFlagsFromString(flag);
  if (isNode) require("./large-heap.js");
  if (isNode && process.platform === "linux") require("./large-files.js");
}
// With the agent's flags, V8 would reject the stored bytecode. If Node's loader of ES modules runs this file, `require` has no cache.
if (isAgent || !isNode || require.cache === undefined) require("../dist/hearsay.js");
else require("./bytecode.js").loaderOf(`${__dirname}/../dist`)("./hearsay.js");

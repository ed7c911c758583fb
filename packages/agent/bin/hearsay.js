#!/usr/bin/env node
// The command's stable place: npm links it before the first build has made dist.
"use strict";

// Before anything is loaded, which takes a while.
// On SIGUSR1 Node opens its debugger, and through it other users of this machine could run code as this process.
process.on("SIGUSR1", () => {});
if (process.argv[2] === "agent") {
  // Until the agent listens itself, there is nothing to leave. Without a listener, the first process of a container ignores these.
  for (const signal of ["SIGINT", "SIGTERM"]) {
    process.on(signal, () => process.listenerCount(signal) > 1 || process.exit(0));
  }
  // SIGHUP asks a service to read its options again, and this one has not read them yet. In a terminal that closes, it ends.
  if (!require("node:tty").isatty(0)) process.on("SIGHUP", () => {});
}
require("../dist/hearsay.js");

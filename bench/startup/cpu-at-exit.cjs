/** Loaded before a measured program: writes the CPU time of the process to file descriptor 3 when it exits. */
const { writeSync } = require("node:fs");

process.on("exit", () => writeSync(3, JSON.stringify(process.cpuUsage())));

// Measures the turns of a process's event loop: node --import ./turn-meter.mjs …
// On SIGUSR2 and at its end, it prints "turn MS" on stderr: the most CPU time between two runs of a timer of 1 ms, since the last signal.
// CPU time, because on a busy machine the clock also counts the work of other processes.
import { openSync, readSync } from "node:fs";

const statistics = openSync("/proc/thread-self/schedstat", "r");
const buffer = Buffer.alloc(64);

/** Of this thread alone: helpers of the collector and the compiler do not hold up the loop. */
function cpuMs() {
  // This makes Linux bring the figure up to date.
  process.cpuUsage();
  const length = readSync(statistics, buffer, 0, buffer.length, 0);
  return Number.parseInt(buffer.toString("latin1", 0, length), 10) / 1e6;
}

let [last, longest] = [cpuMs(), 0];

function note() {
  const now = cpuMs();
  [last, longest] = [now, Math.max(longest, now - last)];
}

// Real time: it marks the turns, however late it comes.
setInterval(note, 1).unref();

function report() {
  note();
  process.stderr.write(`turn ${longest}\n`);
  longest = 0;
}

process.on("SIGUSR2", report);
process.on("exit", report);

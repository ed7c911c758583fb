/**
 * Measures how long the event loop is blocked: the longest interval between two callbacks of a 1 ms
 * timer.
 * @module
 */
import { openSync, readSync } from "node:fs";
import { setImmediate as nextIteration } from "node:timers/promises";

/** Starts the measurement, and returns a function that stops it and returns the results. */
export function watchLoop() {
  const started = process.cpuUsage();
  const figures = { longestMs: 0, longestCpuMs: 0 };
  let [lastMs, lastCpuMs] = [performance.now(), threadCpuMs()];
  const look = () => {
    const [ms, cpuMs] = [performance.now(), threadCpuMs()];
    figures.longestMs = Math.max(figures.longestMs, ms - lastMs);
    figures.longestCpuMs = Math.max(figures.longestCpuMs, cpuMs - lastCpuMs);
    [lastMs, lastCpuMs] = [ms, cpuMs];
  };
  const timer = setInterval(look, 1);
  return () => {
    look();
    clearInterval(timer);
    const { user, system } = process.cpuUsage(started);
    return { ...figures, cpuMs: (user + system) / 1000 };
  };
}

/**
 * Measures the floor (the lowest achievable value) of the longest block: the delay that the machine
 * itself adds to a program that only computes, in steps of 1 ms.
 */
export async function longestBlockOfFloor(ms) {
  const stop = watchLoop();
  for (const endsAt = performance.now() + ms; performance.now() < endsAt;) {
    const stepEndsAt = performance.now() + 1;
    while (performance.now() < stepEndsAt);
    await nextIteration();
  }
  return stop().longestMs;
}

/** The file stays open, because opening it for each reading would take 5% of the measured time. */
const schedstat =
  process.platform === "linux" ? openSync("/proc/thread-self/schedstat") : undefined;
const reading = Buffer.alloc(32);

function threadCpuMs() {
  if (schedstat === undefined) return Number.NaN;
  readSync(schedstat, reading, 0, reading.length, 0);
  return Number.parseInt(reading.toString("latin1"), 10) / 1e6;
}

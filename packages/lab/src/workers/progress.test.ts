import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { expect, it, onTestFinished, vi } from "vitest";
import { simulatedText, timeLeft, withProgress } from "./progress.ts";

it.each([
  [0, 10, 9000, ""],
  [1, 10, 1000, ""],
  [10, 10, 9000, ""],
  [1, 10, 5000, ", about 45 s left"],
  [0.25, 1, 10_000, ", about 30 s left"],
  [1, 100, 10_000, ", about 17 min left"],
  [1, 1000, 60_000, ", about 17 h left"],
])("after %i of %i runs and %i ms says %j", (done, all, passedMs, expected) => {
  expect(timeLeft(done, all, passedMs)).toBe(expected);
});

it("logs a line every ten seconds, and weights the time left by the cost of the jobs", async () => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const terminal = new MemoryTerminal();
  await withProgress(
    terminal,
    "runs",
    async (progress) => {
      progress.expect(10, 1);
      progress.expect(0, 0);
      progress.expect(2, 5);
      for (const ms of [...Array.from({ length: 10 }, () => 1000), 25_000]) {
        vi.advanceTimersByTime(ms);
        progress.step();
      }
    },
    "log",
  );
  expect(terminal.stderr.text).toBe(
    "[####--------------------] 10 of 12 runs, about 50 s left\n" +
      "[##############----------] 11 of 12 runs, about 25 s left\n",
  );
});

it("counts the time left down until more is done", () => {
  expect(timeLeft(1, 10, 5000, 10_000)).toBe(", about 35 s left");
  expect(timeLeft(1, 10, 5000, 50_000)).toBe("");
});

it.each([
  [{ ms: 0, rounds: 0, minLeftMs: 0 }, ""],
  [{ ms: 1340, rounds: 0, minLeftMs: 0 }, ", 1.3 s simulated"],
  [{ ms: 0, rounds: 12.25, minLeftMs: 0 }, ", 12.3 rounds simulated"],
  [{ ms: 90_000, rounds: 0, minLeftMs: 20_000 }, ", 90 s simulated, at least 20 s left"],
])("a run whose end is not known tells what is over: %j", (simulated, expected) => {
  expect(simulatedText(simulated, true)).toBe(expected);
});

import { expect, it } from "vitest";
import { simulatedText, timeLeft } from "./progress.ts";

it.each([
  [0, 10, 9000, ""],
  [1, 10, 1000, ""],
  [10, 10, 9000, ""],
  [1, 10, 5000, ", about 45 s left"],
  [0.25, 1, 10_000, ", about 30 s left"],
  [1, 100, 10_000, ", about 17 min left"],
  [1, 1000, 60_000, ", about 17 h left"],
])("after %i of %i runs and %i ms says %j", (done, all, passedMs, words) => {
  expect(timeLeft(done, all, passedMs)).toBe(words);
});

it("counts the time left down until more is done", () => {
  expect(timeLeft(1, 10, 5000, 10_000)).toBe(", about 35 s left");
  expect(timeLeft(1, 10, 5000, 50_000)).toBe("");
});

it.each([
  [{ ms: 0, rounds: 0, leastLeftMs: 0 }, ""],
  [{ ms: 1340, rounds: 0, leastLeftMs: 0 }, ", 1.3 s simulated"],
  [{ ms: 0, rounds: 12.25, leastLeftMs: 0 }, ", 12.3 rounds simulated"],
  [{ ms: 90_000, rounds: 0, leastLeftMs: 20_000 }, ", 90 s simulated, at least 20 s left"],
])("a run whose end is not known tells what is over: %j", (simulated, words) => {
  expect(simulatedText(simulated, true)).toBe(words);
});

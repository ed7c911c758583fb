import { expect, test } from "vitest";
import { Sfc32 } from "../../core/kernel/index.ts";
import { RunList } from "./run-list.ts";

const NUMBERS = 20_000;

function runsIn(flags: Uint8Array): number[] {
  const runs: number[] = [];
  for (const [number, flag] of flags.entries()) {
    if (flag === 0) continue;
    if (flags[number - 1] !== 1) runs.push(number);
    if (flags[number + 1] !== 1) runs.push(number);
  }
  return runs;
}

test.each([1, 2, 3])("a list of many blocks agrees with an array of flags, seed %i", (seed) => {
  const rng = new Sfc32(seed);
  const flags = new Uint8Array(NUMBERS);
  flags[NUMBERS / 2] = 1;
  let list = new RunList(runsIn(flags));
  let maxRuns = 0;
  for (let i = 1; i <= 30_000; i++) {
    const first = rng.below(NUMBERS);
    // A long run covers several blocks.
    const last = Math.min(NUMBERS - 1, first + (i % 5000 === 0 ? 3000 : 0));
    list.add(first, last);
    flags.fill(1, first, last + 1);
    if (i % 500 !== 0) continue;
    const runs = runsIn(flags);
    expect([list.runs, list.count, list.highest]).toEqual([runs, runs.length / 2, runs.at(-1)]);
    expect(flags.findIndex((flag, number) => list.has(number) !== (flag === 1))).toBe(-1);
    maxRuns = Math.max(maxRuns, list.count);
    if (i % 7000 === 0) list = new RunList(runs);
  }
  expect(maxRuns).toBeGreaterThan(3000);
  list.add(0, NUMBERS);
  expect([list.runs, list.count]).toEqual([[0, NUMBERS], 1]);
});

import { expect, test } from "vitest";
import type { Instant } from "../../core/kernel/index.ts";
import { QuietRounds } from "./quiet-rounds.ts";

/** The seconds in this range at which a round takes place, if one is due in each second. */
function roundsIn(rounds: QuietRounds, from: number, to: number, minPauseMs = 0): number[] {
  const seconds = Array.from({ length: to - from + 1 }, (_, i) => from + i);
  return seconds.filter((second) => rounds.begins((1000 * second) as Instant, minPauseMs));
}

test("after 8 s without a change, the pause doubles up to 20 s, and a change restores every round", () => {
  const rounds = new QuietRounds(0 as Instant);
  expect(roundsIn(rounds, 1, 90)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 12, 16, 24, 40, 60, 80]);
  rounds.restart(90_500 as Instant);
  expect(roundsIn(rounds, 91, 94)).toEqual([91, 92, 93, 94]);
});

test("a least pause holds despite changes", () => {
  expect(roundsIn(new QuietRounds(0 as Instant), 1, 10, 4000)).toEqual([1, 5, 9]);
});

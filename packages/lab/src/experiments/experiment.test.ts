import { expect, it } from "vitest";
import { cellsOf, parameterOptions } from "./arguments.ts";
import { curveOf } from "./experiment.ts";
import { flag } from "./option-table.ts";

it("lets a course that has ended keep its last value in the mean", () => {
  // One run reaches 80 % in two cycles and ends; the other goes on.
  const sample = { cycle: [0, 1, 0, 1, 2, 3], within: [0.2, 0.8, 0.2, 0.4, 0.6, 1] };
  const spec = { kind: "curve", title: "", x: "cycle", y: "within" } as const;
  const rounded = (y: readonly number[]): number[] => y.map((value) => Number(value.toFixed(6)));
  expect(rounded(curveOf({ ...spec, stays: true }, sample).y)).toEqual([0.2, 0.6, 0.7, 0.9]);
  expect(rounded(curveOf(spec, sample).y)).toEqual([0.2, 0.6, 0.6, 1]);
});

it("switches off what is on by default", () => {
  const options = { reset: flag(true, "sets back"), feedback: flag(false, "asks") };
  const table = { defaults: { reset: true, feedback: false }, options } as never;
  const names = parameterOptions(table).map(({ flags }) => flags);
  expect(names).toEqual(["--reset", "--no-reset", "--feedback"]);
  expect(cellsOf(table, { reset: false })[0]?.parameters).toEqual({
    reset: false,
    feedback: false,
  });
});

it("says how far means may be off", () => {
  const sample = { cycle: [0, 0, 0, 0, 1], within: [1, 2, 3, 4, 5] };
  const { y, errors } = curveOf({ kind: "curve", title: "", x: "cycle", y: "within" }, sample);
  expect(y).toEqual([2.5, 5]);
  // The deviation is √(5/3), of four values.
  expect(errors[0]).toBeCloseTo(Math.sqrt(5 / 3) / 2, 12);
  expect(errors[1]).toBeNaN();
});

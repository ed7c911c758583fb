import { expect, test } from "vitest";
import { SteppedClock } from "../test/stepped-clock.ts";
import { RowCalls } from "./row-calls.ts";

test.for([
  [undefined, true],
  [true, true],
  [false, false],
])(
  "a failed write may have run unless its error rules that out: %s",
  async ([given, mayHaveRun]) => {
    const clock = new SteppedClock();
    const outcomes: unknown[] = [];
    const rows = {
      write: () => Promise.reject(Object.assign(new Error("reset"), { mayHaveRun: given })),
    };
    const driver = { command: (_: string, outcome: unknown) => outcomes.push(outcome) };
    const calls = new RowCalls({ rows } as never, { running: { driver } } as never, clock);
    calls.deliver({
      type: "databaseCall",
      call: 1,
      request: { method: "write", writes: [] },
    } as never);
    await clock.advance();
    expect(outcomes).toEqual([{ type: "failed", call: 1, message: "reset", mayHaveRun }]);
  },
);

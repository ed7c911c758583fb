import { expect, test } from "vitest";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { RowCalls } from "./row-calls.ts";
import {
  holdNextCall,
  methodSpies,
  takeArguments,
} from "../../../cluster/maps/api/test/port-doubles.ts";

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

function setUp() {
  const clock = new SteppedClock();
  const spies = methodSpies("read", "changes", "findMistake", "command", "trouble");
  const calls = new RowCalls(
    { ...spies, rows: spies } as never,
    { ...spies, running: { driver: spies } } as never,
    clock,
  );
  return { ...spies, clock, calls, deliver: (event: object) => calls.deliver(event as never) };
}

test.for(["machine gives up", "node stops"])(
  "a call is aborted and its answer is dropped when the %s",
  async (how) => {
    const { clock, calls, deliver, read, command } = setUp();
    const { kept, removed } = methodSpies("kept", "removed");
    const release = holdNextCall(read);
    deliver({ type: "databaseCall", call: 1, request: { method: "read", keys: [] } });
    const [, { signal }] = read.mock.lastCall!;
    for (const listener of [removed, kept]) signal.addEventListener("abort", listener);
    signal.removeEventListener("abort", removed);
    if (how === "node stops") calls.close();
    else deliver({ type: "databaseCallEnded", call: 1 });
    release();
    await clock.advance();
    expect(signal).toMatchObject({ aborted: true, reason: { code: "ERR_DATABASE" } });
    expect([kept, removed, command].map(({ mock }) => mock.calls.length)).toEqual([1, 0, 0]);
  },
);

test("a database without changedKeys is asked for its changes", () => {
  const { deliver, changes } = setUp();
  deliver({ type: "databaseCall", call: 1, request: { method: "changes", cursor: "c", limit: 5 } });
  expect(changes).toHaveBeenCalledWith("c", 5, expect.anything());
});

test("failures and differing schemas are throttled separately, and each restore is reported", () => {
  const { deliver, trouble } = setUp();
  for (const type of ["databaseFailing", "databaseDiffers", "databaseRestored"]) {
    deliver({ type });
    deliver({ type });
    expect(takeArguments(trouble), type).toHaveLength(type === "databaseRestored" ? 2 : 1);
  }
});

test("a second outage within the minute is reported, at the latest when the node closes", async () => {
  const { calls, clock, deliver, trouble } = setUp();
  deliver({ type: "databaseFailing" });
  deliver({ type: "databaseCall", call: 1, request: { method: "read", keys: [] } });
  await clock.advance();
  deliver({ type: "databaseFailing" });
  expect(trouble).toHaveBeenCalledTimes(1);
  calls.close();
  expect(trouble).toHaveBeenCalledTimes(2);
});

test("the start reports a misconfigured database, but not an unreachable database", async () => {
  const { clock, calls, findMistake, trouble } = setUp();
  findMistake
    .mockResolvedValueOnce(undefined)
    .mockRejectedValueOnce("down")
    .mockResolvedValueOnce("mistake");
  for (let i = 0; i < 3; i++) calls.start();
  await clock.advance();
  expect(takeArguments(trouble)).toEqual(["mistake"]);
});

/** Which events of maps become `trouble` events. */
import { expect, test } from "vitest";
import { KIND_NAMES } from "../protocol/index.ts";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { MapReports } from "./map-reports.ts";
import { methodSpies, takeArguments } from "../../../cluster/maps/api/test/port-doubles.ts";

function setUp() {
  const clock = new SteppedClock();
  const { trouble } = methodSpies("trouble");
  const reports = new MapReports(trouble, clock.now, (store) => store === "broken");
  const report = (event: object): string => {
    expect(reports.report({ map: "m", ...event } as never)).toBe(true);
    return takeArguments(trouble)
      .map(({ code }) => code)
      .join();
  };
  return { clock, trouble, reports, report };
}

test.for([
  [{ type: "mapPartial", gap: "lost", map: "broken" }, "ERR_SEPARATED"],
  [{ type: "mapPartial", gap: "full" }, "ERR_QUEUE_FULL"],
  [{ type: "mapPartial", gap: "unread" }, "ERR_SNAPSHOT"],
  [{ type: "mapPartial", gap: "unread", map: "broken" }, ""],
  [{ type: "mapFull", isFull: true }, "ERR_QUEUE_FULL"],
  [{ type: "mapFull", isFull: false }, ""],
  [{ type: "mapWaits", members: ["b"] }, "ERR_TIMEOUT"],
] as const)("%j is reported as %j", ([event, code]) => {
  expect(setUp().report(event)).toBe(code);
});

test("values that may have been deleted are reported once for each map", () => {
  const { report } = setUp();
  const codes = ["m", "m", "n"].map((map) => report({ type: "mapUnjudged", map }));
  expect(codes).toEqual(["ERR_SEPARATED", "", "ERR_SEPARATED"]);
});

test("a wrong clock is reported again only after it was right", () => {
  const { report } = setUp();
  expect([9000, 8000, 0, -9000].map((offMs) => report({ type: "mapClockOff", offMs }))).toEqual([
    "ERR_CLOCK",
    "",
    "",
    "ERR_CLOCK",
  ]);
});

test("writes from the future are reported once a minute", async () => {
  const { clock, report } = setUp();
  for (const [ms, code] of [
    [0, "ERR_CLOCK"],
    [59_999, ""],
    [1, "ERR_CLOCK"],
  ] as const) {
    await clock.advance(ms);
    expect(report({ type: "mapFromFuture", rows: 1 })).toBe(code);
  }
});

test("a skewed clock is reported with its direction, the other node and the map", () => {
  const { reports, trouble } = setUp();
  reports.report({ type: "mapClockSkewed", map: "~or~carts", node: "b", offMs: -34_990.5 });
  expect(takeArguments(trouble)).toMatchObject([
    {
      code: "ERR_CLOCK",
      received: -34_990,
      message: expect.stringContaining('35 s behind the clock of node "b", so keys of map "carts"'),
    },
  ]);
});

test("each conflicting kind of a name is reported once", () => {
  const { reports, trouble } = setUp();
  const { set, counter, "observed-remove": ours } = KIND_NAMES;
  for (const theirs of [set, set, counter]) reports.kindDiffers("m", ours, theirs);
  expect(takeArguments(trouble)).toMatchObject([{ received: "set" }, { received: "counter" }]);
});

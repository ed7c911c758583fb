import { expect, test } from "vitest";
import type { DirectoryView } from "../../../core/kernel/index.ts";
import { FlowControl } from "./flow-control.ts";

test.each([
  [true, ["free", "slow"], true],
  [true, ["free", "stuck"], true],
  [true, ["free", "unresponsive", "down"], false],
  [false, ["free", "slow"], false],
])(
  "if the log is full (%s) and the few subscribers are %j, a new topic waits: %s",
  (holdsTooMuch, states, mustWait) => {
    const flow = new FlowControl(
      { holdsTooMuch, topic: () => undefined } as never,
      { stateOf: (peer: number) => states[peer] } as never,
      undefined as never,
      {
        membersWith: () => [...states.keys()],
        zoneOf: () => "",
        zone: "",
      } as unknown as DirectoryView,
      undefined as never,
    );
    expect(flow.mustWait("news", "slowest")).toBe(mustWait);
  },
);

import { expect, test } from "vitest";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import { Inflow } from "./inflow.ts";

const PEER = 1 as PeerId;

/** With `isMidFrame`, every link has just received a part of a frame. */
function at(now: number, isMidFrame = false): never {
  return { now, effects: { isReceiving: () => isMidFrame, receivedAt: () => now } } as never;
}

test("only the frames of a peer that has lately sent the data of stores count", () => {
  const inflow = new Inflow({ arrivingAt: -Infinity });
  expect(inflow.isQueueing(at(0, true))).toBe(false);
  inflow.expect(PEER, 0 as Instant);
  expect([inflow.isQueueing(at(0)), inflow.isQueueing(at(1, true))]).toEqual([false, true]);
  expect(inflow.isQueueing(at(16_000, true))).toBe(false);
});

test("a sample counts for 1.5 s, or for three of the recent pauses", () => {
  const streams = { arrivingAt: 0 };
  const inflow = new Inflow(streams);
  const around = (ms: number) => [inflow.isQueueing(at(ms - 1)), inflow.isQueueing(at(ms))];
  expect(around(1500)).toEqual([true, false]);
  streams.arrivingAt = 10_000;
  expect(around(11_500)).toEqual([true, false]);
  streams.arrivingAt = 11_000;
  expect(around(14_000)).toEqual([true, false]);
});

test("a change that was slow to arrive is a sample, although no frame is incomplete", () => {
  const inflow = new Inflow({ arrivingAt: -Infinity });
  const isQueueingAfter = (transferMs: number) => {
    inflow.onChange(PEER, { now: 0, effects: { transferMs: () => transferMs } } as never);
    return inflow.isQueueing(at(1));
  };
  expect([isQueueingAfter(49), isQueueingAfter(50)]).toEqual([false, true]);
});

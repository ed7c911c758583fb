import { expect, test } from "vitest";
import { NEVER } from "../kernel/index.ts";
import type { Instant, PeerId, Peers } from "../kernel/index.ts";
import { LinkWatchdog } from "./link-watchdog.ts";
import type { NodeCall } from "./node-call.ts";
import type { Streams } from "./streams.ts";

const PEER = 1 as PeerId;

function watched() {
  const call = { now: 0 } as NodeCall;
  const frames: Uint8Array[] = [];
  const watchdog = new LinkWatchdog({} as Peers, {} as Streams, call, {
    send: (_, frame) => frames.push(frame),
    replace: () => expect.unreachable(),
  });
  watchdog.watch(PEER);
  const at = (ms: number) => ((call.now = ms as Instant), watchdog);
  return { at, frames };
}

test("an answer on a quiet link leaves no timer", () => {
  const { at } = watched();
  at(4000).sent(PEER, false);
  expect(at(4000).deadline).toBe(6000);
  at(4010).received(PEER, 9);
  expect(at(4010).deadline).toBe(NEVER);
});

test("a busy link keeps its timer, and is pinged only 2 s after the last unanswered data", () => {
  const { at, frames } = watched();
  at(100).sent(PEER, false);
  at(110).received(PEER, 9);
  at(500).sent(PEER, false);
  expect(at(500).deadline).toBe(2100);
  at(2100).timeout();
  expect([frames.length, at(2100).deadline]).toEqual([0, 2500]);
  at(2500).timeout();
  expect(frames).toHaveLength(1);
});

test("data after the answer on a quiet link is watched again", () => {
  const { at, frames } = watched();
  at(4000).sent(PEER, false);
  at(4010).received(PEER, 9);
  at(8000).sent(PEER, false);
  at(at(8000).deadline).timeout();
  expect(frames).toHaveLength(1);
});

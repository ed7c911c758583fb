import type { Address, Instant, ProbeSeq } from "hearsay/kernel";
import { expect, it } from "vitest";
import { stepsTo } from "./explain-steps.ts";

const PROBE = {
  type: "probeFailed",
  seq: 7 as ProbeSeq,
  startedAt: 1000 as Instant,
  timeoutMs: 500,
  intervalMs: 1000,
  relays: ["b", "c", "d"],
  nacksExpected: 3,
  nacksReceived: 2,
  tcp: "silent",
  localHealth: 0,
  excusedMs: 0,
} as const;

it("lists the ping, the relays and the ping over TCP, with their times", () => {
  const steps = stepsTo(PROBE);
  expect(steps.map(({ type, text }) => `${type}: ${text}`)).toEqual([
    "probe: This node pinged it, and got no answer within 0.5 s.",
    "relay: This node asked b, c and d to ping it: 2 of 3 reported that it does not answer.",
    "tcp: It did not answer over TCP.",
  ]);
  const [first, second] = steps.map(({ at }) => Date.parse(at ?? ""));
  expect((second ?? 0) - (first ?? 0)).toBe(500);
  expect(stepsTo({ ...PROBE, relays: [], tcp: "notTried" })).toHaveLength(1);
  expect(stepsTo({ ...PROBE, tcp: "undecryptable" })[2]?.text).toMatch(/keys or labels differ/u);
});

it("lists confirmations, and nothing for a gossiped update", () => {
  const expired = {
    type: "suspicionExpired",
    startedAt: 0 as Instant,
    by: "a",
    confirmationsNeeded: 2,
    timeoutMs: 3000,
    excusedMs: 0,
  } as const;
  const [step] = stepsTo({ ...expired, confirmedBy: ["b", "c"] });
  expect(step).toEqual({
    type: "confirmation",
    at: null,
    text: "b and c confirmed the suspicion.",
  });
  expect(stepsTo({ ...expired, confirmedBy: [] })).toEqual([]);
  const from = { via: "gossip", address: "127.0.0.1:1" as Address, name: "b" } as const;
  expect(stepsTo({ type: "accused", by: "b", from })).toEqual([]);
});

it("lists the watch and the witnesses of a crash once", () => {
  const crashed = { type: "crashed", by: "a", witnesses: ["a", "c", "d"] } as const;
  const steps = [
    { type: "watch", at: null, text: "The connection from a to it ended." },
    { type: "witnesses", at: null, text: "a, c and d could not reach it." },
  ];
  expect(stepsTo(crashed)).toEqual(steps);
  expect(stepsTo(crashed, PROBE)).toEqual(steps);
  expect(stepsTo(crashed, crashed)).toEqual([]);
});

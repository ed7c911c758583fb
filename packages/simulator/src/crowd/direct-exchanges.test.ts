/** Exchanges without messages, compared with the same ones by messages. */
import { expect, test } from "vitest";
import { Averaging } from "../../../hearsay/src/gossip/aggregation/protocol/index.ts";
import type { AggregateResult } from "../../../hearsay/src/gossip/aggregation/protocol/index.ts";
import type { NodeEvent, PeerId } from "../../../hearsay/src/core/kernel/index.ts";
import { Crowd } from "./crowd.ts";

const N = 200;
const CYCLE = 100;

interface Outcome {
  readonly results: readonly (AggregateResult | undefined)[];
  readonly told: readonly NodeEvent[];
  readonly counts: Crowd["counts"];
  readonly events: number;
  readonly messages: number;
}

/** Epochs end, nodes die, return, withdraw, and lead a count: much that needs messages. */
function average(isObserved: boolean, loss = 0): Outcome {
  const config = { intervalMs: CYCLE, replyMs: 20, cycles: 12 };
  const told: NodeEvent[] = [];
  let messages = 0;
  const crowd = new Crowd({
    seed: 3,
    size: N,
    loss,
    machines: ({ oracle }) => [new Averaging({ sampler: oracle, config, nodes: N })],
    onEvent: (_, event) => told.push(event),
    ...(isObserved && { onMessage: () => messages++ }),
  });
  const contribute = (node: number, value: number, leads = false, aggregate = "x"): void => {
    const command = { type: "contribute", aggregate, value, leads } as const;
    crowd.command(node as PeerId, "averaging", command);
  };
  const pass = (rounds: number): void => {
    for (let i = 0; i < rounds; i++) crowd.round(CYCLE);
  };
  crowd.round(0);
  for (const node of crowd.live) contribute(node, node);
  pass(15);
  for (const node of [...crowd.live].slice(0, 30)) crowd.kill(node);
  pass(3);
  for (let node = 0; node < 10; node++) crowd.restart(node as PeerId);
  for (let node = 0; node < 5; node++) contribute(node, 1000);
  for (let node = 40; node < 60; node++) contribute(node, 7, false, "y");
  pass(12);
  crowd.command(50 as PeerId, "averaging", { type: "withdraw", aggregate: "x" });
  contribute(60, 1, true);
  pass(20);
  const results = crowd.live.map((node) =>
    (crowd.tenant(node, 0) as Averaging).result("x", crowd.now, true),
  );
  return { results, told, counts: crowd.counts, events: crowd.events, messages };
}

test("nodes that exchange directly come to the same, to the last bit, as by messages", () => {
  const { messages, ...byMessages } = average(true);
  const { messages: _, ...directly } = average(false);
  expect(directly).toEqual(byMessages);
  expect(messages).toBe(byMessages.counts.sent);
  expect(directly.told.length).toBeGreaterThan(N);
});

test("where messages can be lost, they are sent", () => {
  const { counts } = average(false, 0.2);
  expect(counts.lost / counts.sent).toBeCloseTo(0.2, 1);
});

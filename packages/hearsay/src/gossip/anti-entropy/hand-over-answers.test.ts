import { expect, test } from "vitest";
import type { PeerId } from "../../core/kernel/index.ts";
import { HandOverAnswers } from "./hand-over-answers.ts";
import type { InputContext } from "./input-context.ts";
import type { AntiEntropyParts } from "./parts.ts";

test("an asker whose id was released gets no answer, and the other askers do", () => {
  const known = new Set([1, 2] as PeerId[]);
  const answers = new HandOverAnswers(
    {
      peers: { has: (peer: PeerId) => known.has(peer), nameOf: String },
      stores: new Map(),
      replicas: { named: () => undefined, of: () => [] },
    } as unknown as AntiEntropyParts,
    { awaitsRows: () => false } as never,
    { isShuttingDown: false },
  );
  const answered: PeerId[] = [];
  const effects = { notify: () => {}, post: (peer: PeerId) => answered.push(peer) };
  const context = { now: 0, effects } as unknown as InputContext;
  for (const peer of known) {
    answers.onHandOver({ type: "handOver", store: "m", ticket: 1, high: 0, low: 0 }, peer, context);
  }
  known.delete(1 as PeerId);
  answers.review("m", context);
  expect([answered, answers.has("m", 1 as PeerId)]).toEqual([[2], false]);
});

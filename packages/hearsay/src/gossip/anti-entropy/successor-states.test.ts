/** What a replica answers when a closing replica asks it to take over a store. */
import { expect, test } from "vitest";
import type { PeerId } from "../../core/kernel/index.ts";
import { HandOverAnswers } from "./hand-over-answers.ts";

test.for([
  ["equal", "accept complete"],
  ["equal closing", "refused"],
  ["equal full", "accept complete"],
  ["different full", "full"],
  ["different", "comparing pull pulled accept complete"],
  ["equal due", "comparing pull pulled accept complete"],
  ["equal searching", "searching pull pulled accept compare complete"],
  ["equal searching copying", "searching pull pulled accept complete"],
] as const)("a store that is %s: %s", ([facts, expected]) => {
  const log: string[] = [];
  const is = (fact: string) => () => facts.includes(fact);
  const note = (step: string) => () => log.push(step);
  const succession = {
    fingerprint: () => ({ high: 0, low: facts.includes("equal") ? 0 : 1 }),
    unreplicated: { accept: note("accept"), successors: [] },
    pull: note("pull"),
    isPulling: () => !log.includes("pulled"),
    endPull() {},
  };
  const search = { isFull: is("full"), isActive: is("searching"), isReceiving: () => false };
  const row = {
    store: { copies: { isEnding: facts.includes("closing") } },
    comparison: { succession, search, summary: { isDue: is("due") } },
  };
  const answers = new HandOverAnswers(
    {
      peers: { has: () => true, nameOf: String },
      stores: { get: () => row, find: () => row },
      replicas: { named() {} },
      throttled: { sendParts() {} },
      turn() {},
      inflow: { expect() {} },
      compare: note("compare"),
    } as never,
    { awaitsRows: () => false, copiesOtherThan: is("copying") } as never,
    { isShuttingDown: false },
  );
  const post = (_: PeerId, { state }: { state: string }) => log.push(state);
  const context = { now: 0, effects: { post } } as never;
  answers.onHandOver(
    { type: "handOver", store: "m", ticket: 1, high: 0, low: 0 },
    1 as PeerId,
    context,
  );
  answers.review("m", context);
  if (log.includes("pull")) log.push("pulled");
  answers.review("m", context);
  expect([log.join(" "), answers.deadline]).toEqual([expected, Infinity]);
});

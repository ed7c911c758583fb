/** Queries are sent again to silent members in short bursts. */
import { expect, test } from "vitest";
import { NEVER, restoreState, saveState } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { OwnQueries } from "./own-queries.ts";
import { ANSWER_IS_ACK, QUERY_FLAG } from "./wire.ts";
import type { Query } from "./wire.ts";

const MEMBERS = Array.from({ length: 100 }, (_, i) => `m${i}`);

function started(count: number, timeoutMs: number, flags = 0): OwnQueries {
  const own = new OwnQueries();
  for (let id = 1; id <= count; id++) {
    const query = { id, ltime: id, name: "load", flags, timeoutNs: timeoutMs * 1e6 } as Query;
    own.start(id, query, MEMBERS, 0 as Instant, timeoutMs);
  }
  return own;
}

/** Wakes it at its deadline, and returns what it sends. */
function wake(own: OwnQueries): string[] {
  const sent: string[] = [];
  const askAgain = (name: string, { id }: Query): void => void sent.push(`${id} ${name}`);
  own.handleTimeout(own.deadline, { askAgain, notify() {}, drop() {} });
  return sent;
}

function burstsBefore(own: OwnQueries, end: number): string[][] {
  const bursts: string[][] = [];
  while (own.deadline < end) bursts.push(wake(own));
  return bursts;
}

test("four queries that are due together reach 64 members each, 16 at a time", () => {
  const bursts = burstsBefore(started(4, 4000), 2000);
  expect(bursts.map(({ length }) => length)).toEqual(Array(16).fill(16));
  const each = (id: number): string[] => MEMBERS.slice(0, 64).map((name) => `${id} ${name}`);
  expect(bursts.flat().toSorted()).toEqual([1, 2, 3, 4].flatMap(each).toSorted());
});

test("a saved state goes on with the bursts that wait", () => {
  const [own, copy] = [started(1, 4000), new OwnQueries()];
  wake(own);
  restoreState(copy, saveState(own));
  expect(copy.deadline).toBe(1002);
  expect(burstsBefore(copy, 2000)).toEqual(burstsBefore(own, 2000));
});

test("a query that has ended is not sent again, and leaves no timer", () => {
  const own = started(1, 4);
  expect(burstsBefore(own, 4).flat()).toHaveLength(32);
  expect(wake(own)).toEqual([]);
  expect([own.size, own.deadline]).toEqual([0, NEVER]);
});

/** Delivers an answer to the first query, and returns the types of the resulting events. */
function answer(own: OwnQueries, from: string, flags: number): string[] {
  const types: string[] = [];
  own.handleAnswer(
    { type: "answer", ltime: 1, id: 1, from, flags, payload: undefined },
    { askAgain() {}, notify: ({ type }) => void types.push(type), drop() {} },
  );
  return types;
}

test("members that never respond do not use up the retries of the others", () => {
  expect(new Set(burstsBefore(started(1, 4000), 3000).flat()).size).toBe(MEMBERS.length);
});

test("a member that has only acknowledged is asked again, after the silent members", () => {
  const own = started(1, 4000, QUERY_FLAG.ack);
  for (const name of MEMBERS.slice(0, 99)) answer(own, name, ANSWER_IS_ACK);
  expect(wake(own).slice(0, 3)).toEqual(["1 m99", "1 m0", "1 m1"]);
});

test("a response stands in for a lost acknowledgement", () => {
  const own = started(1, 4000, QUERY_FLAG.ack);
  expect(answer(own, "m0", 0)).toEqual(["serfAck", "serfAnswer"]);
  expect([...answer(own, "m0", ANSWER_IS_ACK), ...answer(own, "m0", 0)]).toEqual([]);
  expect(answer(started(1, 4000), "m0", 0)).toEqual(["serfAnswer"]);
});

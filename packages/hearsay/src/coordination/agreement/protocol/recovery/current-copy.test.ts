import { describe, expect, test } from "vitest";
import { NO_POSITION } from "../replicated-state.ts";
import type { RingAnnouncement, RingStatus, StoredCopy } from "../wire.ts";
import { currentCopy } from "./current-copy.ts";
import { announcedSuccessors, storedStatus } from "./stored-states.ts";
import type { StoredStateSummary } from "./stored-states.ts";

const at = (term: number, version = 1, historyId = 5) => ({ historyId, term, version, id: 1 });

function copyOf(position = at(2), names: string[] = [], term = position.term): StoredCopy {
  return { position, epoch: 1, successors: { term, names } };
}

function stored(end: StoredStateSummary["end"]): StoredStateSummary {
  return { rule: "majority", voterId: 7, copy: copyOf(at(2), ["b"]), end };
}

describe("the current copy", () => {
  test("is the most advanced copy, in any order, and only its successors count", () => {
    const copies = [copyOf(at(1, 9), ["x"]), copyOf(at(2, 2), ["y"]), copyOf(at(2, 1), ["z"])];
    for (const order of [copies, copies.toReversed()])
      expect(currentCopy(NO_POSITION, order)).toEqual({
        predecessor: copies[1],
        successors: ["y"],
      });
  });

  test("is the candidate's own if no copy is ahead", () => {
    expect(currentCopy(at(2), [copyOf(at(2), ["x"])])).toEqual({ successors: [] });
  });

  test("is outdated if an older copy knows of a later term", () => {
    const copies = [copyOf(at(1), ["x"], 3)];
    expect(currentCopy(at(2), copies).successors).toEqual(["x"]);
    expect(currentCopy(at(3), copies).successors).toEqual([]);
  });

  test("is of the candidate's history id, or else of the oldest", () => {
    const copies = [copyOf(at(2)), copyOf(at(9, 1, 4), ["x"])];
    expect(currentCopy(at(2), copies)).toEqual({ successors: [] });
    expect(currentCopy(NO_POSITION, copies).predecessor).toBe(copies[1]);
  });
});

describe("a replicated state of a ring that is not open", () => {
  test.each<[string, Partial<RingAnnouncement>, string[] | undefined]>([
    ["takes new voters as its successors", {}, ["c"]],
    ["waits for no voter without a disk", { processes: ["id"] }, []],
    ["needs no write for the same voters", { witnesses: ["b"] }, undefined],
    ["ignores an earlier term", { term: 1 }, undefined],
    ["ignores a rival", { historyId: 6 }, undefined],
  ])("%s", (_, change, names) => {
    const announcement = { historyId: 5, term: 3, witnesses: ["c"], processes: [""], ...change };
    expect(announcedSuccessors(stored("left"), announcement as RingAnnouncement)).toEqual(
      names && { term: 3, names },
    );
  });

  const closed = { witnesses: [] } as unknown as RingStatus;
  const { copy } = stored("left");

  test("of a crashed process keeps its vote", () => {
    expect(storedStatus(stored("crashed"), true, at(1), closed)).toBeUndefined();
    expect(storedStatus(stored("crashed"), true, at(2), closed)).toEqual({
      ...closed,
      isStarting: true,
    });
  });

  test("of an earlier process lets an outdated candidate continue only with its snapshot", () => {
    expect(storedStatus(stored("left"), false, at(1), closed)).toBeUndefined();
    expect(storedStatus(stored("left"), true, at(1), closed)).toEqual({
      copy,
      term: 2,
      witnesses: ["b"],
      processes: [""],
    });
    expect(storedStatus(stored("left"), false, at(2), closed)).toEqual({
      ...closed,
      copy,
      voterId: 7,
    });
  });
});

test("a crashed state is awaited only if it is ahead of the current copy", () => {
  const own = { historyId: 5, term: 1, version: 1, id: 1 };
  const crashed = [1, 2].map((version) => ({
    name: `v${version}`,
    rule: "majority",
    position: { ...own, version },
  }));
  expect(currentCopy(own, [], crashed).successors).toEqual(["v2"]);
});

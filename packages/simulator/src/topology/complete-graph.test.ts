import { expect, test } from "vitest";
import { NO_PEER, Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";
import type { PeerId } from "../../../hearsay/src/core/kernel/index.ts";
import { NeighbourSampler } from "../research/overlay/index.ts";
import { CompleteGraph } from "./complete-graph.ts";

const IDS = [40, 10, 30, 0, 20] as PeerId[];
const graph = new CompleteGraph(IDS);
const cases = IDS.map((_, self) => ({ self, others: IDS.toSpliced(self, 1) }));

test.each(cases)("node $self draws the same peers as with a list of them", ({ self, others }) => {
  const [implicit, listed] = [graph.samplerOf(self), new NeighbourSampler(others)];
  const [one, other] = [new Sfc32(self), new Sfc32(self)];
  expect(implicit.size).toBe(4);
  for (const except of [NO_PEER, ...IDS]) {
    for (const count of [0, 1, 2, 3, 4, 9]) {
      expect(implicit.sample(count, except, one)).toEqual(listed.sample(count, except, other));
    }
  }
});

test.each(cases)("the neighbours of node $self behave as a read-only array", ({ self, others }) => {
  const neighbours = graph.neighboursOf(self);
  expect(Array.isArray(neighbours)).toBe(true);
  expect([...neighbours]).toEqual(others);
  expect(neighbours.filter((peer) => peer > 10)).toEqual(others.filter((peer) => peer > 10));
  expect(Object.entries(neighbours)).toEqual(Object.entries(others));
  expect(JSON.stringify(neighbours)).toBe(JSON.stringify(others));
  expect([neighbours[4], neighbours[-1], neighbours.at(-1)]).toEqual([
    undefined,
    undefined,
    others[3],
  ]);
  expect(() => (neighbours as PeerId[]).push(NO_PEER)).toThrow(TypeError);
  expect(() => (neighbours as PeerId[]).fill(NO_PEER)).toThrow(TypeError);
});

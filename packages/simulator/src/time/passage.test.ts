import { afterEach, expect, test } from "vitest";
import { Crowd } from "../crowd/index.ts";
import { Cluster } from "../cluster/cluster.ts";
import { hearPassage } from "./passage.ts";
import type { Passage } from "./passage.ts";

afterEach(() => hearPassage(undefined));

function received(act: () => void): Passage[] {
  const passages: Passage[] = [];
  hearPassage((passage) => void passages.push(passage));
  act();
  hearPassage(undefined);
  return passages;
}

const sum = (values: readonly number[]): number => values.reduce((all, value) => all + value, 0);

test("a world tells the time that has passed, and what is ahead", () => {
  const cluster = new Cluster({ seed: 1, membership: { preset: "local" } });
  cluster.form(["a", "b", "c", "d", "e", "f", "g", "h"]);
  const passages = received(() => cluster.world.run(600_000));
  expect(passages.length).toBeGreaterThan(3);
  let passed = 0;
  for (const { ms, rounds, aheadMs } of passages) {
    passed += ms;
    expect(rounds).toBe(0);
    expect(passed + aheadMs).toBeCloseTo(600_000, 3);
  }
});

test("a crowd tells its rounds, and parts of long ones", () => {
  const crowd = new Crowd({ seed: 1, size: 5000, tenants: () => [] });
  const passages = received(() => {
    for (let i = 0; i < 7; i++) crowd.round(100);
  });
  expect(sum(passages.map(({ rounds }) => rounds))).toBeCloseTo(7, 9);
});

import { expect, test } from "vitest";
import { createCoordinator } from "../entry/node-cron.ts";
import { clusterOf } from "../test/cluster.ts";

const nodes = clusterOf("ann", "bob", "cem", "agent");

const slotAt = (ms: number): string => `report:${new Date(ms).toISOString()}`;

test("one instance runs each task, and members without the coordinator delay none", async () => {
  const coordinators = nodes.slice(0, 3).map((node) => createCoordinator(node));
  const start = Date.now();
  const winners = new Set<number>();
  for (let i = 0; i < 30; i++) {
    const answers = await Promise.all(
      coordinators.map((each) => each.shouldRun(slotAt(start + i))),
    );
    expect(answers.filter(Boolean)).toHaveLength(1);
    winners.add(answers.indexOf(true));
  }
  expect(winners.size).toBe(3);
  // An instance that comes late, as after a pause, finds that the task has run.
  const old = slotAt(start - 60_000);
  const [first, second, third] = coordinators;
  const early = await Promise.all([first?.shouldRun(old), second?.shouldRun(old)]);
  expect([...early, await third?.shouldRun(old)].filter(Boolean)).toHaveLength(1);
  await Promise.all(coordinators.map((each) => each.close()));
});

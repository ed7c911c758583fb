/** The real node-cron, unchanged, on simulated machines. */
import { VirtualCluster } from "hearsay/sim";
import cron from "node-cron";
import { expect, test } from "vitest";
import { createCoordinator } from "../entry/node-cron.ts";

const NAMES = ["ann", "bob", "cem"];

interface Run {
  readonly name: string;
  readonly slotMs: number;
  readonly atMs: number;
}

/** Three minutes of a task that is due every ten seconds. During the second minute, `cem` is isolated. */
async function simulate(seed: number): Promise<{ runs: Run[]; fingerprint: string }> {
  const cluster = new VirtualCluster({ seed, globals: true, wallMs: 0 });
  const runs: Run[] = [];
  try {
    for (const name of NAMES) {
      cluster.spawn(name, () => {
        const runCoordinator = createCoordinator();
        const options = { name: "report", distributed: true, runCoordinator, maxRandomDelay: 500 };
        cron.schedule(
          "*/10 * * * * *",
          ({ date }) => runs.push({ name, slotMs: +date, atMs: Date.now() }),
          options,
        );
      });
    }
    await cluster.sleep("55s");
    cluster.partition(["ann", "bob"], ["cem"]);
    await cluster.sleep("1m");
    cluster.repair();
    await cluster.sleep("80s");
    return { runs, fingerprint: cluster.fingerprint };
  } finally {
    await cluster.close();
    for (const task of cron.getTasks().values()) await task.destroy();
  }
}

test("a task runs once in each slot, also during a partition", async () => {
  const { runs } = await simulate(1);
  const runners = (second: number): string[] => {
    return runs.filter(({ slotMs }) => slotMs === 1000 * second).map(({ name }) => name);
  };
  for (let second = 10; second <= 190; second += 10) {
    expect(runners(second), `second ${second}`).toHaveLength(1);
  }
});

test("the same seed gives the same run, with the same random delays", async () => {
  const first = await simulate(1);
  expect(new Set(first.runs.map(({ atMs }) => atMs % 1000)).size).toBeGreaterThan(5);
  expect(await simulate(1)).toEqual(first);
  expect((await simulate(2)).runs).not.toEqual(first.runs);
});

/** The real node-cron on simulated machines whose nodes have the option `database`. */
import type { HearsayError } from "hearsay";
import { createNode } from "hearsay";
import { VirtualCluster, VirtualDatabase } from "hearsay/sim";
import cron from "node-cron";
import { expect, onTestFinished, test } from "vitest";
import { createCoordinator } from "../entry/node-cron.ts";
import type { CoordinatorOptions } from "../entry/node-cron.ts";
import { inVirtualTime } from "../test/cluster.ts";

const SILENT = { info() {}, warn() {}, error() {}, debug() {} };

/** A task is due every two seconds, and takes five. After 20 s, `cem` is partitioned for 40 s. */
async function simulate(options: CoordinatorOptions, noOverlap: boolean) {
  const cluster = new VirtualCluster({ seed: 1, globals: true });
  const database = new VirtualDatabase(cluster);
  onTestFinished(async () => {
    await cluster.close();
    for (const task of cron.getTasks().values()) await task.destroy();
  });
  const slots: number[] = [];
  const codes = new Set<string>();
  let [running, max] = [0, 0];
  const run = async ({ date }: { date: Date }): Promise<void> => {
    slots.push(+date);
    max = Math.max(max, ++running);
    // Real time: none passes, because the simulator has replaced this timer.
    await new Promise((resolve) => setTimeout(resolve, 5000));
    running--;
  };
  for (const name of ["ann", "bob", "cem"]) {
    cluster.spawn(name, () => {
      const node = createNode({ database });
      node.on("trouble", ({ error }) => void codes.add((error as HearsayError).code));
      void node.start();
      const runCoordinator = createCoordinator(node, options);
      const task = { name: "report", distributed: true, logger: SILENT, runCoordinator, noOverlap };
      cron.schedule("*/2 * * * * *", run, task);
    });
  }
  await cluster.sleep("20s");
  const mostBefore = max;
  cluster.partition(["ann", "bob"], ["cem"]);
  await cluster.sleep("40s");
  cluster.repair();
  await cluster.sleep("30s");
  return { runs: slots.length, repeats: slots.length - new Set(slots).size, mostBefore, codes };
}

test("by default, no time runs twice through a partition", async () => {
  const { runs, repeats, mostBefore, codes } = await simulate({}, false);
  expect(codes).not.toContain("ERR_HALTED");
  expect(repeats).toBe(0);
  expect(runs).toBeGreaterThan(35);
  expect(mostBefore).toBeGreaterThan(1);
});

test("noOverlap holds under the default policy", async () => {
  const { runs, repeats, mostBefore, codes } = await simulate({}, true);
  expect(codes).toContain("ERR_HALTED");
  expect({ repeats, mostBefore }).toEqual({ repeats: 0, mostBefore: 1 });
  expect(runs).toBeGreaterThan(8);
});

test('with the explicit policy "all", both sides of a partition run the task', async () => {
  expect((await simulate({ policy: "all" }, false)).repeats).toBeGreaterThan(0);
});

test("a time does not run again after a crash of all instances", async () => {
  await inVirtualTime(async (cluster) => {
    const database = new VirtualDatabase(cluster);
    const slot = `report:${new Date(cluster.wallMs()).toISOString()}`;
    const [a] = await cluster.form(["a"], { database });
    expect(await createCoordinator(a).shouldRun(slot)).toBe(true);
    await cluster.kill("a");
    const [b] = await cluster.form(["b"], { database });
    expect(await createCoordinator(b).shouldRun(slot)).toBe(false);
  });
});

test("a slow database is no trouble for ticks, and an outage is reported as ERR_DATABASE", async () => {
  await inVirtualTime(async (cluster) => {
    const database = new VirtualDatabase(cluster);
    const [a] = await cluster.form(["a"], { database });
    const troubles: string[] = [];
    a.on("trouble", ({ error }) => {
      if (error.message.includes("node-cron")) troubles.push((error as HearsayError).code);
    });
    const coordinator = createCoordinator(a);
    database.delayMs = 700;
    await cluster.sleep("30s");
    expect(await coordinator.shouldRun("first")).toBe(true);
    expect(troubles).toEqual([]);
    database.isDown = true;
    await cluster.sleep("40s");
    expect(troubles).toEqual(["ERR_DATABASE"]);
    expect(await a.halts()).toEqual([]);
  });
});

test("ticks wait through an outage, but are skipped after five minutes unless their lease is longer", async () => {
  await inVirtualTime(async (cluster) => {
    const database = new VirtualDatabase(cluster);
    const [a] = await cluster.form(["a"], { database });
    const codes: string[] = [];
    a.on("trouble", ({ error }) => void codes.push(error.code));
    const coordinator = createCoordinator(a);
    database.isDown = true;
    const late = coordinator.shouldRun("late");
    const leased = coordinator.shouldRun("leased", 3_600_000);
    await cluster.sleep("2m");
    const recent = coordinator.shouldRun("recent");
    await cluster.sleep("200s");
    database.mend();
    expect(await Promise.all([late, leased, recent])).toEqual([false, true, true]);
    expect(codes).toContain("ERR_TICK_SKIPPED");
  });
});

/** `maxExecutions` of the real node-cron holds across simulated machines. */
import { createNode } from "hearsay";
import { VirtualCluster, VirtualDatabase } from "hearsay/sim";
import cron from "node-cron";
import type { ScheduledTask, TaskOptions } from "node-cron";
import { describe, expect, onTestFinished, test } from "vitest";
import { createCoordinator } from "../entry/node-cron.ts";
import type { Coordinator } from "../entry/node-cron.ts";

const NAMES = ["ann", "bob", "cem"];

/** Instances with one limited task. */
class Site {
  readonly cluster = new VirtualCluster({ seed: 1, globals: true });
  readonly database: VirtualDatabase | undefined;
  readonly tasks = new Map<string, ScheduledTask>();
  /** node-cron's errors and the nodes' `trouble` events. */
  readonly errors: unknown[] = [];
  runs = 0;
  /** Whether an instance schedules the task again after it was destroyed. */
  repeats = false;
  readonly #pattern: string;
  readonly #options: TaskOptions;

  constructor(hasDatabase: boolean, pattern: string, options: TaskOptions) {
    this.database = hasDatabase ? new VirtualDatabase(this.cluster) : undefined;
    this.#pattern = pattern;
    this.#options = options;
    onTestFinished(async () => {
      this.repeats = false;
      await this.cluster.close();
      for (const task of cron.getTasks().values()) await task.destroy();
    });
    for (const name of NAMES) this.spawn(name);
  }

  spawn(name: string): void {
    this.cluster.spawn(name, () => {
      const node = createNode(this.database ? { database: this.database } : {});
      node.on("trouble", ({ error }) => void this.errors.push(error));
      void node.start();
      this.#schedule(name, createCoordinator(node));
    });
  }

  #schedule(name: string, runCoordinator: Coordinator): void {
    const error = (...values: unknown[]): void => void this.errors.push(values);
    const logger = { info() {}, warn() {}, debug() {}, error };
    const options = { name: "mail", distributed: true, logger, runCoordinator, ...this.#options };
    const task = cron.schedule(this.#pattern, () => void this.runs++, options);
    task.on("task:destroyed", () => {
      if (!this.repeats) return;
      // Real time: none passes, because the simulator has replaced this timer.
      setTimeout(() => this.#schedule(name, runCoordinator), 60_000);
    });
    this.tasks.set(name, task);
  }
}

describe.each([false, true])("with a database: %s", (hasDatabase) => {
  test.each([{}, { noOverlap: true }, { maxRandomDelay: 5000 }])(
    "maxExecutions counts the runs of all instances, and ends the task everywhere: %j",
    async (options) => {
      const site = new Site(hasDatabase, "* * * * * *", { maxExecutions: 4, ...options });
      await site.cluster.sleep("30s");
      expect(site.runs).toBe(4);
      for (const task of site.tasks.values()) expect(task.getStatus()).toBe("destroyed");
      expect(site.errors).toEqual([]);
    },
  );

  test("the count survives a deployment between two runs, and holds for a later instance", async () => {
    const site = new Site(hasDatabase, "*/2 * * * *", { maxExecutions: 3 });
    const { cluster } = site;
    await cluster.until(() => site.runs === 2, { within: "5m" });
    for (const name of NAMES) {
      site.spawn(`new-${name}`);
      await cluster.sleep("10s");
      await cluster.run(() => cluster.node(name).close());
    }
    await cluster.sleep("2m");
    expect(site.runs).toBe(3);
    site.spawn("late");
    await cluster.sleep("5m");
    expect(site.runs).toBe(3);
    expect(site.tasks.get("late")?.getStatus()).toBe("destroyed");
    expect(site.errors).toEqual([]);
  });

  test.each([0, 3])("the limit holds in a partition that begins after %i runs", async (runs) => {
    const site = new Site(hasDatabase, "*/20 * * * * *", { maxExecutions: 8 });
    await site.cluster.sleep("10s");
    await site.cluster.until(() => site.runs >= runs, { within: "2m" });
    site.cluster.partition(["ann"], ["bob", "cem"]);
    await site.cluster.sleep("4m");
    expect(site.runs).toBe(8);
    site.cluster.repair();
    await site.cluster.sleep("1m");
    expect(site.runs).toBe(8);
  });

  test.each(NAMES)("the other instances complete the runs after a crash of %s", async (name) => {
    const site = new Site(hasDatabase, "*/2 * * * * *", { maxExecutions: 8 });
    await site.cluster.until(() => site.runs === 3);
    await site.cluster.kill(name);
    await site.cluster.sleep("40s");
    expect(site.runs).toBe(8);
  });

  test("a task that the instances schedule again gets a new count", async () => {
    const site = new Site(hasDatabase, "*/2 * * * * *", { maxExecutions: 2 });
    site.repeats = true;
    await site.cluster.sleep("50s");
    expect(site.runs).toBe(2);
    await site.cluster.sleep("50s");
    expect(site.runs).toBe(4);
  });
});

test("with a database, the count survives an outage and a crash of all instances", async () => {
  const site = new Site(true, "*/5 * * * * *", { maxExecutions: 4 });
  const database = site.database as VirtualDatabase;
  await site.cluster.until(() => site.runs === 1);
  database.isDown = true;
  await site.cluster.sleep("40s");
  database.mend();
  await site.cluster.sleep("20s");
  expect(site.runs).toBe(4);
  for (const name of NAMES) await site.cluster.kill(name);
  for (const name of NAMES) site.spawn(`new-${name}`);
  await site.cluster.sleep("1m");
  expect(site.runs).toBe(4);
  expect(site.tasks.get("new-ann")?.getStatus()).toBe("destroyed");
});

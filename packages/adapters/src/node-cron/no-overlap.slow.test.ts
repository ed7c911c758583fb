/** `noOverlap` of the real node-cron holds across simulated machines. */
import { sharedNode } from "hearsay";
import type { RingOptions } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import cron from "node-cron";
import type { ScheduledTask, TaskOptions } from "node-cron";
import { describe, expect, onTestFinished, test } from "vitest";
import { seeds } from "../../../../scripts/gate.mjs";
import { createCoordinator } from "../entry/node-cron.ts";

const NAMES = ["ann", "bob", "cem"];
const SILENT = { info() {}, warn() {}, error() {}, debug() {} };

/** A task that is due every second, and takes 3.5 s. */
class Site {
  readonly cluster: VirtualCluster;
  readonly running = new Set<string>();
  readonly runs: { readonly name: string; readonly slotMs: number }[] = [];
  readonly tasks = new Map<string, ScheduledTask>();
  most = 0;
  throws = false;

  constructor(seed: number, ring: RingOptions, options: TaskOptions = { noOverlap: true }) {
    this.cluster = new VirtualCluster({ seed, globals: true });
    onTestFinished(() => this.close());
    for (const name of NAMES) {
      this.cluster.spawn(name, () => {
        const runCoordinator = createCoordinator(sharedNode(), ring);
        const all = { name: "import", distributed: true, logger: SILENT, runCoordinator };
        const run = ({ date }: { date: Date }): Promise<void> => this.#run(name, +date);
        this.tasks.set(name, cron.schedule("* * * * * *", run, { ...all, ...options }));
      });
    }
  }

  /** Resolves with the instance that starts the next run. */
  async nextRun(within = "20s"): Promise<string> {
    const { length } = this.runs;
    await this.cluster.until(() => this.runs.length > length, { within });
    return this.runs[length]!.name;
  }

  async close(): Promise<void> {
    await this.cluster.close();
    for (const task of cron.getTasks().values()) await task.destroy();
  }

  async #run(name: string, slotMs: number): Promise<void> {
    this.runs.push({ name, slotMs });
    this.most = Math.max(this.most, this.running.add(name).size);
    // Real time: none passes, because the simulator has replaced this timer.
    await new Promise((resolve) => setTimeout(resolve, 3500));
    this.running.delete(name);
    if (this.throws) throw new Error("the import has failed");
  }
}

describe.each(["all", "majority"] as const)("with the policy %s", (policy) => {
  test("runs follow each other, also if they throw, and no free second is skipped", async () => {
    const site = new Site(1, { policy });
    await site.cluster.sleep("20s");
    site.throws = true;
    await site.cluster.sleep("20s");
    expect(site.most).toBe(1);
    const gaps = site.runs.slice(2).map(({ slotMs }, i) => slotMs - site.runs[i + 1]!.slotMs);
    expect(gaps.length).toBeGreaterThan(6);
    expect(new Set(gaps)).toEqual(new Set([4000]));
  });

  test("another instance continues after the running one has crashed", async () => {
    for (const seed of seeds(1, 8)) {
      const site = new Site(seed, { policy });
      await site.cluster.sleep("5s");
      const victim = await site.nextRun();
      await site.cluster.kill(victim);
      site.running.delete(victim);
      await site.nextRun();
      await site.nextRun();
      expect(site.most, `seed ${seed}`).toBe(1);
      await site.close();
    }
  });

  test("an instance that closes keeps the others waiting until its run has ended", async () => {
    const site = new Site(1, { policy });
    await site.cluster.sleep("5s");
    const leaver = await site.nextRun();
    await site.cluster.run(() => site.cluster.node(leaver).close());
    expect(await site.nextRun("3s")).not.toBe(leaver);
    expect(site.most).toBe(1);
  });
});

test("a task that is stopped during its random delay frees the others", async () => {
  const site = new Site(1, { policy: "majority" }, { noOverlap: true, maxRandomDelay: 900 });
  await site.cluster.sleep("5s");
  const delayed = (): string | undefined =>
    NAMES.find(
      (name) => site.tasks.get(name)?.getStatus() === "running" && !site.running.has(name),
    );
  await site.cluster.until(() => delayed() !== undefined);
  const stopped = delayed() ?? "";
  await site.tasks.get(stopped)?.stop();
  expect(await site.nextRun("3s")).not.toBe(stopped);
});

test("without noOverlap, runs overlap", async () => {
  const site = new Site(1, {}, {});
  await site.cluster.sleep("15s");
  expect(site.most).toBeGreaterThan(1);
});

test("a partitioned instance whose clock is minutes behind repeats no time", async () => {
  const site = new Site(1, { policy: "majority" }, {});
  const { cluster } = site;
  await cluster.sleep("5s");
  // node-cron does not repeat a time after its clock was set back, so the instance starts again.
  await cluster.run(() => cluster.node("cem").close());
  cluster.stepClock("cem", "-200s");
  await cluster.restart("cem");
  await cluster.sleep("205s");
  cluster.partition(["ann", "bob"], ["cem"]);
  await cluster.sleep("200s");
  cluster.repair();
  await cluster.until(() => cluster.node("cem").rings()[0]?.halt === undefined);
  await cluster.sleep("5s");
  const slots = site.runs.map(({ slotMs }) => slotMs);
  expect(slots.length).toBeGreaterThan(400);
  expect(slots.length - new Set(slots).size).toBe(0);
});

/**
 * A program without options changes from `"all"` to `"listed-majority"` when it is upgraded from
 * 0.8, and back when it is rolled back. The real code of 0.8 runs in today's simulator.
 */
import { once } from "node:events";
import type { HearsayNode, SingleRun } from "hearsay";
import { VirtualCluster, VirtualDeployment } from "hearsay/sim";
import { expect, onTestFinished, test } from "vitest";
import { seeds } from "../../scripts/gate.mjs";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();
const TICK_MS = 1000;
const LONGEST_GAP_MS = 2000;

test.each(seeds(1, 10).flatMap((seed) => [1, 2, 3].map((size) => ({ seed, size }))))(
  "a rollout from 0.8 and back runs no default job or tick twice, and leaves no long gap: $size instances, seed $seed",
  async ({ seed, size }) => {
    let isOld = true;
    const cluster = new VirtualCluster({
      seed,
      network: { latencyMs: [1, 5] },
      makeNode: (options, ports) => (isOld ? makeOld(options, ports) : undefined),
    });
    onTestFinished(() => cluster.close());
    const faults: string[] = [];
    const runners = new Set<string>();
    const ticks: number[] = [];
    const schedulers = new Set<(key: string) => Promise<boolean>>();
    let [lastToken, stoppedAt] = [0, Infinity];

    const program = async (node: HearsayNode): Promise<void> => {
      node.on("trouble", ({ error }) => {
        if (error.code === "ERR_MEMORY_LOST") faults.push(`${node.name}: ${error.message}`);
      });
      node.single("job", async ({ signal, token }: SingleRun) => {
        const gapMs = cluster.now() - stoppedAt;
        if (runners.size > 0) faults.push(`${node.name} starts beside ${[...runners].join()}`);
        if (token <= lastToken) faults.push(`${node.name} has an old token`);
        if (gapMs > LONGEST_GAP_MS) faults.push(`${node.name} starts after ${gapMs} ms`);
        lastToken = token;
        runners.add(node.name);
        await once(signal, "abort");
        runners.delete(node.name);
        stoppedAt = cluster.now();
      });
      const cron = node.ring("cron");
      await cron.ready();
      const scheduler = (key: string): Promise<boolean> => cron.once(key);
      schedulers.add(scheduler);
      node.onClose("scheduler", () => void schedulers.delete(scheduler));
    };
    const tick = (): void => {
      const at = ticks.push(0) - 1;
      for (const ask of schedulers) void ask(`${at}`).then((isMine) => (ticks[at]! += +isMine));
      cluster.setTimeout(tick, TICK_MS);
    };

    const deployment = new VirtualDeployment(cluster, program);
    await cluster.run(async () => {
      await deployment.scale(size);
      tick();
      await cluster.sleep("5s");
      for (isOld of [false, true]) {
        await deployment.roll();
        await cluster.sleep("5s");
        expect(runners.size).toBe(1);
      }
    });
    expect(faults).toEqual([]);
    expect(new Set(ticks.slice(0, -1))).toEqual(new Set([1]));
  },
);

test.each(["close", "kill"] as const)(
  "a new ring waits for the ring of 0.8, and inherits its ticks or reports their loss: %s",
  async (end) => {
    const cluster = new VirtualCluster({
      seed: 1,
      makeNode: (options, ports) =>
        options.name?.startsWith("old") === true ? makeOld(options, ports) : undefined,
    });
    onTestFinished(() => cluster.close());
    const troubles = new Map<string, string>();
    await cluster.run(async () => {
      const [old, ...others] = await cluster.form(["old", "a", "b"]);
      expect(await old!.ring("cron").once("report")).toBe(true);
      for (const node of others) {
        node.on("trouble", ({ error }) => troubles.set(error.code, error.message));
        node
          .ring("cron")
          .once("waiting")
          .catch(() => {});
      }
      await cluster.sleep("20s");
      expect(troubles.get("ERR_HALTED")).toMatch(/opened the ring earlier with the policy all/u);
      await (end === "close" ? old!.close() : cluster.kill("old"));
      await cluster.sleep("30s");
      expect(await others[0]!.ring("cron").once("report")).toBe(end === "kill");
      expect(troubles.has("ERR_MEMORY_LOST")).toBe(end === "kill");
    });
  },
);

/** Situations in which a second ring could start beside the first, or in place of it. */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../../hearsay/src/node/node.ts";
import { VirtualCluster } from "../virtual-cluster.ts";

const newCluster = () => new VirtualCluster({ seed: 1, network: { latencyMs: [0.3, 3] } });

test("with listed-majority, a job runs once while the only seed restarts", async () => {
  const cluster = newCluster();
  const running = new Set<string>();
  let mostRunners = 0;
  const program = (node: HearsayNode): void => {
    const job = async ({ signal }: { signal: AbortSignal }): Promise<void> => {
      mostRunners = Math.max(mostRunners, running.add(node.name).size);
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      running.delete(node.name);
    };
    node.single("billing", job, { policy: "listed-majority" });
  };
  await cluster.run(async () => {
    await cluster.form(["a", "b", "c"], { seeds: ["a"] }, program);
    await cluster.until(() => running.size === 1, { within: "6s" });
    await cluster.node("a").close();
    await cluster.sleep("10s");
    await cluster.restart("a");
    await cluster.sleep("20s");
  });
  expect([mostRunners, running.size]).toEqual([1, 1]);
});

test.for([
  { seeds: ["a", "c"], forMs: 90_000, later: [] },
  { seeds: ["a", "c"], forMs: 15_000, later: ["e"] },
  { seeds: ["a"], forMs: 90_000, later: [], minority: ["a"] },
])(
  "a partition before the first lock gives it one holder: seeds $seeds, $forMs ms, new instances $later",
  async ({ seeds, forMs, later, minority = ["a", "b"] }) => {
    const cluster = newCluster();
    const names = ["a", "b", "c", "d"];
    const holders: string[] = [];
    await cluster.run(async () => {
      await cluster.form(names, { seeds });
      await cluster.sleep("10s");
      const others = names.filter((name) => !minority.includes(name));
      cluster.partition(minority, others);
      await cluster.sleep(forMs);
      const starts = later.map((name) => cluster.launch({ name, seeds }));
      cluster.partition(minority, [...others, ...later]);
      await Promise.all(starts);
      const lock = async (name: string): Promise<void> => {
        await cluster.node(name).acquireLock("x", { policy: "majority", timeoutMs: 15_000 });
        holders.push(name);
      };
      await Promise.allSettled(["a", "c", ...later].map(lock));
    });
    expect(holders).toEqual(["a"]);
  },
);

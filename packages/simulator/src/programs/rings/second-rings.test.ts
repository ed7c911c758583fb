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

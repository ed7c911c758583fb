/** The first messages of a topic wait for round trips, and for no timer of gossip or of probes. */
import { describe, expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const LIMIT_MS = 50;
const MESSAGES = 100;

/** Returns the latency of each message that is published from now on. */
function listen(cluster: VirtualCluster, node: HearsayNode): number[] {
  const since = cluster.now();
  const latencies: number[] = [];
  node.topic<number>("t").subscribe(({ value: sentAt }) => {
    if (sentAt >= since) latencies.push(cluster.now() - sentAt);
  });
  return latencies;
}

async function publish(cluster: VirtualCluster, node: HearsayNode): Promise<void> {
  for (let i = 0; i < MESSAGES; i++) {
    await node.topic<number>("t").publish(cluster.now());
    await cluster.sleep(5);
  }
  await cluster.sleep("3s");
}

function expectPrompt(latencies: readonly number[]): void {
  expect(latencies).toHaveLength(MESSAGES);
  expect(Math.max(...latencies)).toBeLessThan(LIMIT_MS);
}

describe.each([6, 20])("among %i nodes", (size) => {
  const names = Array.from({ length: size }, (_, i) => `n${i}`);
  const scenario = (
    seed: number,
    steps: (cluster: VirtualCluster, last: HearsayNode) => Promise<void>,
  ): Promise<void> => {
    const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.1, 0.5] } });
    return cluster.run(async () => {
      await cluster.form(names);
      await cluster.sleep("3s");
      await steps(cluster, cluster.node(`n${size - 1}`));
    });
  };

  test.each(seeds(1, 5))("a new publisher's messages take under 50 ms, seed %i", (seed) =>
    scenario(seed, async (cluster) => {
      const all = cluster.nodes.map((node) => listen(cluster, node));
      await cluster.sleep("3s");
      await publish(cluster, await cluster.launch({ name: "new", seeds: ["n0"] }));
      for (const latencies of all) expectPrompt(latencies);
    }),
  );

  test.each(seeds(1, 5))("a new subscriber's messages take under 50 ms, seed %i", (seed) =>
    scenario(seed, async (cluster, publisher) => {
      await publish(cluster, publisher);
      const latencies = listen(cluster, await cluster.launch({ name: "new", seeds: ["n0"] }));
      await publish(cluster, publisher);
      expectPrompt(latencies);
    }),
  );

  describe.each(["close", "stop", "kill"] as const)("after %s and a restart", (end) => {
    test.each(seeds(1, 5))("messages to the new port take under 50 ms, seed %i", (seed) =>
      scenario(seed, async (cluster, publisher) => {
        const old = await cluster.launch({ name: "s", bind: "10.9.0.1:7000", seeds: ["n0"] });
        listen(cluster, old);
        await publish(cluster, publisher);
        if (end !== "kill") await old[end]();
        await cluster.kill(old);
        await cluster.sleep(500 * cluster.random());
        const next = await cluster.launch({ name: "s", bind: "10.9.0.1:7001", seeds: ["n0"] });
        const latencies = listen(cluster, next);
        await publish(cluster, publisher);
        expectPrompt(latencies);
      }),
    );
  });
});

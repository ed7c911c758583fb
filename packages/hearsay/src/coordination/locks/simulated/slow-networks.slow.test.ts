/** A job with the default timing, on networks whose round trips exceed the heartbeat interval. */
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const NAMES = ["a", "b", "c"];

/** Starts three nodes with one job, and returns what the program sees. */
async function launch(latencyMs: number) {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs } });
  onTestFinished(() => cluster.close());
  const seen = { runners: new Set<string>(), starts: 0, troubles: [] as string[] };
  const nodes = NAMES.map((name) => cluster.createNode({ name, seeds: NAMES }));
  for (const node of nodes) node.on("trouble", ({ error }) => seen.troubles.push(error.message));
  await cluster.run(() => Promise.all(nodes.map((node) => node.start())));
  for (const node of nodes) {
    node.single("job", async ({ signal }) => {
      seen.starts++;
      seen.runners.add(node.name);
      await once(signal, "abort");
      seen.runners.delete(node.name);
    });
  }
  return { cluster, seen };
}

test.for([500, 700, 900])(
  "at a latency of %i ms, a job starts and outlives its node",
  async (ms) => {
    const { cluster, seen } = await launch(ms);
    await cluster.until(() => seen.runners.size === 1, { within: "30s" });
    const [runner] = seen.runners;
    await cluster.kill(runner!);
    seen.runners.delete(runner!);
    await cluster.until(() => seen.runners.size === 1, { within: "30s" });
    expect(seen.starts).toBe(2);
  },
);

test.for([600, 700, 800, 900])(
  "a job keeps running when the latency rises to %i ms",
  async (ms) => {
    const { cluster, seen } = await launch(1);
    await cluster.sleep("10s");
    cluster.links.setLatency(ms);
    await cluster.sleep("20s");
    expect([seen.runners.size, seen.starts]).toEqual([1, 1]);
  },
);

test("if no lease can be held, the error names the preset, and a faster network ends the halt", async () => {
  const { cluster, seen } = await launch(1200);
  await cluster.sleep("30s");
  const halts = seen.troubles.filter((message) => message.includes("unavailable"));
  expect(new Set(halts.map((message) => message.includes('preset "wan"')))).toEqual(
    new Set([true]),
  );
  cluster.links.setLatency(100);
  await cluster.until(() => seen.runners.size === 1, { within: "15s" });
});

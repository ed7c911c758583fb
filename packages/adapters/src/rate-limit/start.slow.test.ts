/** Hits that arrive before the node has found its cluster. */
import type { HearsayError, NodeOptions } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { virtualProgram } from "../test/cluster.ts";
import { SharedHits } from "./shared-hits.ts";

/** Launches an instance that gets five hits before its node has started. */
async function launch(cluster: VirtualCluster, options: NodeOptions) {
  const codes: string[] = [];
  let totals!: Promise<number[]>;
  const node = await cluster.launch(options, (own, platform) => {
    own.on("trouble", ({ error }) => {
      if (error.message.includes("rate limit")) codes.push((error as HearsayError).code);
    });
    const hits = new SharedHits(virtualProgram(own, platform), "api");
    const hit = async (): Promise<number> => (await hits.add("client", 60_000)).total;
    totals = Promise.all(Array.from({ length: 5 }, hit));
  });
  return { node, codes, totals };
}

test("instances that start together count their first hits together, also if they meet late", async () => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 1 } });
  await cluster.run(async () => {
    cluster.links.block("tcp");
    const both = await Promise.all(
      ["a", "b"].map((name) => launch(cluster, { name, discovery: "auto" })),
    );
    await cluster.sleep("2s");
    cluster.calm();
    const totals = (await Promise.all(both.map((one) => one.totals))).flat();
    expect(totals.toSorted((a, b) => a - b)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
    expect(both.flatMap(({ codes }) => codes)).toEqual([]);
  });
});

test("an instance that does not find its cluster counts alone after 10 s, and reports that", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    cluster.pause(await cluster.launch({ name: "b" }));
    const before = cluster.now();
    const { totals, codes } = await launch(cluster, { name: "a", seeds: ["b"] });
    expect(await totals).toEqual([1, 2, 3, 4, 5]);
    expect(cluster.now() - before).toBeCloseTo(10_000, -2);
    expect(codes).toEqual(["ERR_TIMEOUT"]);
  });
});

test("a shutdown ends the wait for the cluster", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    cluster.pause(await cluster.launch({ name: "b" }));
    const { node, totals } = await launch(cluster, { name: "a", seeds: ["b"] });
    const before = cluster.now();
    const closed = node.close();
    expect(await totals).toEqual([1, 2, 3, 4, 5]);
    expect(cluster.now() - before).toBeLessThan(100);
    await closed;
  });
});

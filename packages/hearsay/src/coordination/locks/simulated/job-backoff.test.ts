import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";

test("the pause after a failed run doubles up to a minute, until a run has lasted a minute", async () => {
  const cluster = new VirtualCluster();
  const node = await cluster.launch({ name: "a" });
  node.on("trouble", () => {});
  const runsMs = [0, 2000, 59_000, 0, 0, 0, 0, 61_000];
  const pauses: number[] = [];
  let failedAt: number | undefined;
  node.single("report", async () => {
    if (failedAt !== undefined) pauses.push(Math.round((cluster.now() - failedAt) / 1000));
    const ms = runsMs.shift();
    if (ms === undefined) return;
    await cluster.sleep(ms);
    failedAt = cluster.now();
    throw new Error("failed");
  });
  await cluster.sleep("5m");
  expect(pauses).toEqual([1, 2, 4, 8, 16, 32, 60, 1]);
});

/**
 * Maps are copied, repaired and handed over between today's nodes and nodes of 0.4.1, which know no pipelines. Among
 * today's nodes, that takes few round trips.
 */
import { VirtualCluster } from "hearsay/sim";
import type { MakeNode } from "hearsay/sim";
import { expect, test } from "vitest";
import { nodesOf } from "./simulated.mjs";

const ROUND_TRIP_MS = 80;
const makers: Record<string, MakeNode> = {
  "0.4.1": await nodesOf("0.4.1"),
};
/** Only comparisons transfer rows. */
const maps = { antiEntropy: { newsFanout: 0, maxWordsRows: 64 } };

/** Returns the round trips of a first copy, a repair with the wait for its round, and a hand-over. */
function transfer(from: string, to: string, keys: number): Promise<number[]> {
  const makeNode: MakeNode = (options, ports) =>
    makers[options.name === "source" ? from : to]?.(options, ports);
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode,
    network: { latencyMs: ROUND_TRIP_MS / 2 },
  });
  return cluster.run(async () => {
    const [source, copy] = await cluster.form(["source", "copy"], { maps });
    await source.map("m").ready();
    const repair = () => {
      let changes = 0;
      copy.map("m").watch(() => void changes++);
      return cluster.until(() => changes === keys);
    };
    const steps = [() => copy.map("m").ready(), repair, () => source.map("m").close()];
    const roundTrips: number[] = [];
    for (const [value, step] of steps.entries()) {
      await Promise.all(
        Array.from({ length: keys }, (_, i) => source.map("m").set(`key ${i}`, value)),
      );
      const startedAt = cluster.now();
      await step();
      roundTrips.push((cluster.now() - startedAt) / ROUND_TRIP_MS);
      expect([...copy.map("m").values()].filter((one) => one === value)).toHaveLength(keys);
      await cluster.sleep("2s");
    }
    return roundTrips;
  });
}

test.each([
  ["0.4.1", "today"],
  ["today", "0.4.1"],
])("rows get from %s to %s, in turns", async (from, to) => {
  expect(Math.min(...(await transfer(from, to, 640)))).toBeGreaterThan(10);
});

test("today's nodes transfer 64 messages of rows within 25 round trips", async () => {
  expect(Math.max(...(await transfer("today", "today", 64 * 64)))).toBeLessThan(25);
});

/**
 * Maps are copied, repaired and handed over between today's nodes and nodes of the previous release, in few round
 * trips. A large first copy arrives in the order of its table.
 */
import { VirtualCluster } from "hearsay/sim";
import type { MakeNode } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const ROUND_TRIP_MS = 80;
const makers: Record<string, MakeNode> = { previous: await previousNodes() };
/** Only comparisons transfer rows. */
const maps = { antiEntropy: { newsFanout: 0, maxWordsRows: 64 } };

function clusterOf(from: string, to: string): VirtualCluster {
  const makeNode: MakeNode = (options, ports) =>
    makers[options.name === "source" ? from : to]?.(options, ports);
  return new VirtualCluster({
    seed: 1,
    makeNode,
    network: { latencyMs: ROUND_TRIP_MS / 2 },
  });
}

/** Returns the round trips of a first copy, a repair with the wait for its round, and a hand-over. */
function transfer(from: string, to: string, keys: number): Promise<number[]> {
  const cluster = clusterOf(from, to);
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

const PAIRS = [
  ["today", "previous"],
  ["previous", "today"],
  ["today", "today"],
] as const;

test.each(PAIRS)(
  "64 messages of rows get from %s to %s within 25 round trips",
  async (from, to) => {
    expect(Math.max(...(await transfer(from, to, 64 * 64)))).toBeLessThan(25);
  },
);

test.each(PAIRS)("a large map is copied from %s to %s in order", async (from, to) => {
  const cluster = clusterOf(from, to);
  await cluster.run(async () => {
    const [source] = await cluster.form(["source"]);
    await source.map("m").ready();
    const keys = Array.from({ length: 17_000 }, (_, i) => `key ${i}`);
    await Promise.all(keys.map((key) => source.map("m").set(key, 1)));
    await cluster.sleep("5s");
    // An earlier member would get the writes as a spare, and need no copy.
    const copy = await cluster.launch({ name: "copy", seeds: [source.address] });
    await cluster.sleep("2s");
    await copy.map("m").ready();
    const copied = [...copy.map("m").keys()];
    expect(copied.toSorted()).toEqual(keys.toSorted());
    // The answer to a datagram brings a few rows before the pipeline begins.
    const early = new Set(copied.slice(0, 256));
    const rest = keys.filter((key) => !early.has(key));
    expect(rest.every((key, i) => key === copied[early.size + i])).toBe(true);
  });
});

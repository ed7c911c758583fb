/** The first copy of a map, as a watcher of the new replica sees it. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import { bytesEncoding } from "../topics/topic-encoding.ts";

/** The values that the watcher gets, and how many of them arrive at each moment. */
async function copy(keys: number) {
  const cluster = new VirtualCluster();
  const a = await cluster.launch({ name: "a" });
  const source = a.map("blobs", { encoding: bytesEncoding });
  await cluster.run(async () => {
    await source.ready();
    for (let i = 0; i < keys; i++) await source.set(`${i}`, Uint8Array.of(i, i >> 8));
  });
  const b = await cluster.launch({ name: "b", seeds: [a.address] });
  const map = b.map("blobs", { encoding: bytesEncoding });
  const values = new Map<string, Uint8Array | undefined>();
  const counts = new Map<number, number>();
  map.watch(({ key, value }) => {
    values.set(key, value);
    counts.set(cluster.now(), (counts.get(cluster.now()) ?? 0) + 1);
  });
  await cluster.run(() => map.ready());
  return { values, batches: [...counts.values()] };
}

test("a large map begins with small messages, which grow", async () => {
  const { values, batches } = await copy(20_000);
  expect(values.size).toBe(20_000);
  expect(batches[0]).toBeLessThan(64);
  expect(Math.max(...batches)).toBeGreaterThan(400);
});

test("a small map comes in full messages, and each value has a buffer of its own", async () => {
  const { values, batches } = await copy(1000);
  expect(batches[0]).toBeGreaterThan(400);
  const seen = Array.from({ length: 1000 }, (_, i) => values.get(`${i}`)?.buffer);
  expect(seen).toEqual(seen.map((_, i) => Uint8Array.of(i, i >> 8).buffer));
});

/** The first copy of a map, as a watcher of the new replica sees it. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { bytesEncoding } from "../../../runtime/encoding/topic-encoding.ts";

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

test("a large map begins with small messages", async () => {
  const { values, batches } = await copy(20_000);
  expect(values.size).toBe(20_000);
  expect(batches[0]).toBeLessThan(64);
});

test("a small map comes in full messages, and each value has a buffer of its own", async () => {
  const { values, batches } = await copy(1000);
  expect(batches[0]).toBe(256);
  const seen = Array.from({ length: 1000 }, (_, i) => values.get(`${i}`)?.buffer);
  expect(seen).toEqual(seen.map((_, i) => Uint8Array.of(i, i >> 8).buffer));
});

/** The nodes a and z hold a map, and a rewrites 2,000 of its keys a second in each call of `write`. */
async function busyMap(cluster: VirtualCluster, seed: number, keys: number, names: string[]) {
  const [a, z, ...others] = await cluster.form(["a", "z", ...names]);
  const [source, second] = [a!.map<number>("m"), z!.map<number>("m")];
  await Promise.all([source.ready(), second.ready()]);
  for (let i = 0; i < keys; i++) await source.set(`k${i}`, i);
  await cluster.until(() => second.size === keys);
  let random = seed;
  const write = async () => {
    for (let i = 0; i < 40; i++) {
      random = (random * 48_271) % 2_147_483_647;
      await source.set(`k${random % keys}`, 0);
    }
    await cluster.sleep(20);
  };
  return { second, newcomers: others.map((node) => node.map<number>("m")), write };
}

test.each([1, 2, 5])("another replica continues the copy of a crashed source (seed %i)", (seed) => {
  const cluster = new VirtualCluster({ seed });
  cluster.links.setLatency([5, 8]);
  return cluster.run(async () => {
    const { second, newcomers, write } = await busyMap(cluster, seed, 20_000, ["b", "c"]);
    while (newcomers[0]!.size < 5000) await write();
    await cluster.kill("a");
    const killedAt = cluster.now();
    await Promise.all(newcomers.map((map) => map.ready()));
    expect(newcomers.map(({ size }) => size)).toEqual([20_000, 20_000]);
    expect(cluster.now() - killedAt).toBeLessThan(10_000);
    await cluster.sleep("5s");
    for (const map of newcomers) {
      expect([...second].filter(([key, value]) => map.get(key) !== value)).toEqual([]);
    }
  });
});

/** Expiry, `clear` and the removal of tombstones run in steps. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { contentsOf, simulate } from "../api/test/durable-cluster.ts";

const KEYS = Array.from({ length: 5000 }, (_, i) => `key:${i}`);
const CONFLICTS = ["last-writer-wins", "observed-remove"] as const;

test.for(CONFLICTS)(
  "keys with one deadline expire in steps, but no read sees them: %s",
  (conflict) => {
    const cluster = new VirtualCluster();
    return cluster.run(async () => {
      const map = (await cluster.launch({ name: "a" })).map("m", { conflict });
      await Promise.all(KEYS.map((key) => map.set(key, 1, { ttlMs: 3000 })));
      await map.set("stays", 1);
      const steps = new Map<number, number>();
      const seen = new Set<unknown>();
      map.watch(() => {
        if (!steps.has(cluster.now()))
          seen.add([...map.keys(), KEYS.some((key) => map.has(key))].join());
        steps.set(cluster.now(), (steps.get(cluster.now()) ?? 0) + 1);
      });
      await cluster.sleep("4.1s");
      expect([map.size, [...seen]]).toEqual([1, ["stays,false"]]);
      expect(Math.max(...steps.values())).toBeLessThan(1000);
    });
  },
);

test.for(CONFLICTS)(
  "replicas forget old tombstones in steps, and keep young ones: %s",
  (conflict) => {
    const cluster = new VirtualCluster();
    return cluster.run(async () => {
      const nodes = await cluster.form(["a", "b"], { maps: { forgetAfterMs: 160_000 } });
      const [map, copy] = [nodes[0].map("m", { conflict }), nodes[1].map("m", { conflict })];
      await Promise.all(KEYS.map((key) => map.set(key, 1)));
      await map.clear();
      await cluster.sleep("100s");
      await map.set("young", 1);
      await map.delete("young");
      await cluster.sleep("55s");
      const counts = new Set<number>();
      for (let ms = 0; ms < 20_000; ms++) {
        counts.add(map.view().deleted);
        await cluster.sleep(1);
      }
      expect([map.view().deleted, copy.view().deleted, copy.size]).toEqual([1, 1, 0]);
      expect(counts.size).toBeGreaterThan(3);
    });
  },
);

test.for(["maxBytes", "maxMapBytes"])("tombstones do not fill the %s of a durable map", (limit) =>
  simulate(async ({ cluster, replica }) => {
    const map = await replica("a", { maps: { [limit]: 1_200_000 } });
    for (let round = 0; round < 4; round++) {
      await Promise.all(KEYS.slice(0, 2500).map((key) => map.set(`${round} ${key}`, 1)));
      await map.clear();
    }
    expect(map.view().bytes).toBeGreaterThan(1_200_000);
    await cluster.sleep("62s");
    expect(map.view().bytes).toBeLessThanOrEqual(300_000);
    // The database still has the tombstone that this node has forgotten.
    expect(await map.add("0 key:0", 5)).toBe(5);
    await map.set("0 key:1", 2);
    expect(contentsOf(await replica("b"))).toEqual({ "0 key:0": 5, "0 key:1": 2 });
  }),
);

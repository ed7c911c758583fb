import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";

const KEYS = Array.from({ length: 1200 }, (_, i) => `key:${i}`);
const CONFLICTS = ["last-writer-wins", "observed-remove"] as const;

test.for(CONFLICTS)("clear() spares the keys that are written while it runs: %s", (conflict) => {
  const cluster = new VirtualCluster();
  return cluster.run(async () => {
    const map = (await cluster.launch({ name: "a" })).map("m", { conflict });
    await Promise.all(KEYS.map((key) => map.set(key, 1)));
    await Promise.all([map.clear(), ...["key:0", "key:1199", "new"].map((key) => map.set(key, 1))]);
    expect([...map.keys()].toSorted()).toEqual(["key:0", "key:1199", "new"]);
  });
});

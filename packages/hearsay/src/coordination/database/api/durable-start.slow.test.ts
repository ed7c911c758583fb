import { expect, test } from "vitest";
import { simulate } from "../../../cluster/maps/api/test/durable-cluster.ts";

const DISK = { maps: { snapshots: "data", snapshotEveryMs: 3_600_000 } };

test("instances with empty disks start a new durable map together without a delay", () =>
  simulate(async ({ cluster, node, troubles }) => {
    const nodes = await Promise.all(Array.from({ length: 30 }, (_, i) => node(`n${i}`, DISK)));
    await cluster.sleep("10s");
    const maps = nodes.map((one) => one.map<number>("m", { durable: true }));
    const numbers = await Promise.all(maps.map((map) => map.add("n", 1, { timeoutMs: 1500 })));
    expect([new Set(numbers).size, troubles]).toEqual([30, []]);
  }));

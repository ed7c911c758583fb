/** The calls that an idle cluster makes of its database. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

/** The calls in an idle minute of a cluster that has durable maps and one job. */
async function idleLoad(size: number, maps: number) {
  const cluster = new VirtualCluster();
  const database = new VirtualDatabase(cluster);
  const names = Array.from({ length: size }, (_, i) => `n${i}`);
  await cluster.form(names, { database }, async (node) => {
    node.single("job", ({ signal }) => new Promise((end) => signal.addEventListener("abort", end)));
    for (let i = 0; i < maps; i++) await node.map(`map ${i}`, { durable: true }).set(node.name, 1);
  });
  await cluster.sleep("30s");
  const count = () => {
    const { "discovery.find": registrations, ...others } = database.calls;
    return { registrations, others: Object.values(others).reduce((sum, calls) => sum + calls) };
  };
  const before = count();
  await cluster.sleep("1m");
  const after = count();
  expect(cluster.node("n0").map(`map ${maps - 1}`).size).toBe(size);
  return {
    registrationsPerNode: (after.registrations - before.registrations) / size,
    others: after.others - before.others,
  };
}

test.each([
  [3, 1],
  [1, 30],
  [3, 30],
  [12, 1],
])(
  "%i nodes with %i maps make as few calls as one node with one map, apart from registrations",
  async (size, maps) => {
    const [min, load] = [await idleLoad(1, 1), await idleLoad(size, maps)];
    expect(min.others).toBeGreaterThan(0);
    // Each second has one poll and two renewals of the job's lease.
    expect(min.others).toBeLessThan(3.5 * 60);
    // Periodic calls fall differently into the minute.
    expect(load.others).toBeLessThanOrEqual(min.others + 3);
    expect(load.registrationsPerNode).toBeLessThanOrEqual(min.registrationsPerNode + 1);
  },
);

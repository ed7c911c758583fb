/** Healthy members do not wait for a degraded leader or replica. */
import { expect, test } from "vitest";
import { seeds, sized } from "../../../../../../scripts/gate.mjs";
import { afflict } from "../../../../../simulator/src/test/half-broken.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

const HEALTHY = ["a", "b", "c"];
const LOCKS = { policy: "majority" } as const;

/** The node `sick` starts alone, so it leads every ring, runs the job and holds the lock. */
async function start(policy: "all" | "majority", seed: number) {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.5, 2] } });
  const runs: AbortSignal[] = [];
  const launch = async (name: string) => {
    const node = await cluster.launch({ name, seeds: name === "sick" ? [] : ["sick"] });
    node.on("trouble", () => {});
    node.single(
      "job",
      ({ signal }) =>
        new Promise((resolve) => {
          runs.push(signal);
          signal.addEventListener("abort", resolve);
        }),
      { policy },
    );
    const map = node.map<number>("map", { policy });
    await cluster.run(() => Promise.all([map.add(name, 1), node.lock(name, () => {}, LOCKS)]));
    await cluster.sleep("2s");
    return { node, map };
  };
  const { node: sick } = await launch("sick");
  const lock = await cluster.run(() => sick.acquireLock("held", LOCKS));
  const healthy: Awaited<ReturnType<typeof launch>>[] = [];
  for (const name of HEALTHY) healthy.push(await launch(name));
  /** The longest time that a healthy member needs for a series of calls. */
  const slowestMs = () =>
    cluster.run(async () => {
      const times = healthy.map(async ({ node, map }) => {
        const startedAt = cluster.now();
        await map.set("plain", 1, { copies: 1 });
        await map.add(node.name, 1);
        await map.latest(node.name);
        await node.lock(node.name, () => {}, LOCKS);
        return cluster.now() - startedAt;
      });
      return Math.max(...(await Promise.all(times)));
    });
  return { cluster, sick, healthy, runs, lock, slowestMs };
}

test.each(
  seeds(1, 5).flatMap((seed) => (["all", "majority"] as const).map((policy) => ({ policy, seed }))),
)("a blocked leader loses only its leadership ($policy, seed $seed)", async ({ policy, seed }) => {
  const { cluster, sick, healthy, runs, lock, slowestMs } = await start(policy, seed);
  const heal = afflict(cluster, "blocked", "sick", HEALTHY);
  expect(await slowestMs()).toBeGreaterThan(400);
  const sums: Promise<number>[] = [];
  for (let after = 0; after < 30 && sums.length < 1500;) {
    sums.push(healthy[sums.length % 3]!.map.add("sum", 1));
    await cluster.sleep(70);
    after += sick.degraded().length;
  }
  expect(new Set(await cluster.run(() => Promise.all(sums))).size).toBe(sums.length);
  heal();
  await cluster.sleep("7s");
  cluster.pause("sick", 500);
  expect(await slowestMs()).toBeLessThan(60);
  expect([...runs, lock.signal].map(({ aborted }) => aborted)).toEqual([false, false]);
  expect(sick.rings().length).toBeGreaterThan(0);
  for (const { coordinator, voters } of sick.rings()) {
    expect(HEALTHY).toContain(coordinator);
    expect(voters).toContain("sick");
  }
});

test.each((["incoming loss", "outgoing loss"] as const).slice(0, sized(1, 2)))(
  "without a policy, a leader with %s is replaced",
  async (ailment) => {
    const { cluster, slowestMs } = await start("all", 1);
    afflict(cluster, ailment, "sick", HEALTHY);
    await cluster.sleep("2m");
    expect(await slowestMs()).toBeLessThan(60);
  },
);

test.each(
  seeds(1, 10).flatMap((seed) => [true, false].map((hasDatabase) => ({ hasDatabase, seed }))),
)(
  "a leader of three that is cut off for 4 s in every 8 is replaced (database: $hasDatabase, seed $seed)",
  ({ hasDatabase, seed }) => {
    const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.3, 1] } });
    const options = hasDatabase
      ? { database: new VirtualDatabase(cluster) }
      : { discovery: "auto" as const };
    return cluster.run(async () => {
      const nodes = await cluster.form(
        HEALTHY,
        options,
        (node) => void node.on("trouble", () => {}),
      );
      const policy = hasDatabase ? {} : LOCKS;
      await Promise.all(nodes.map((node) => node.lock(node.name, () => {}, policy)));
      await cluster.sleep("3s");
      const leader = cluster.node("a").rings()[0]!.coordinator!;
      const healthy = nodes.find(({ name }) => name !== leader)!;
      cluster.flap(leader, 4000, 8000);
      await cluster.sleep("40s");
      for (let i = 0; i < sized(20, 300); i++) {
        const began = cluster.now();
        await healthy.lock("free", () => {}, policy);
        expect(cluster.now() - began).toBeLessThan(1000);
        expect(healthy.rings()[0]!.coordinator).not.toBe(leader);
        await cluster.sleep(900);
      }
    });
  },
);

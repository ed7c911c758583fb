/**
 * A degraded member gives up its keys, and keeps the work that it has begun.
 * @module
 */
import { expect, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import { afflict, AILMENTS } from "../../../../../simulator/src/test/half-broken.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const KEYS = Array.from({ length: 30 }, (_, i) => `key-${i}`);
const POLICIES = ["all", "majority"] as const;
const TESTED = AILMENTS.slice(0, sized(2, AILMENTS.length));

test.for(TESTED)("%s: a member's keys move away, stay away, and return", async (ailment) => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.5, 2] } });
  const program = async (): Promise<void> => {
    const nodes = await cluster.form(["a", "b", "c", "d", "sick"], {}, (node) => {
      node.on("trouble", () => {});
      for (const policy of POLICIES) {
        node.ring(policy, { policy });
        node.handle(policy, () => node.name);
      }
    });
    await cluster.sleep("10s");
    const healthy = nodes.slice(0, 4);
    const ring = nodes[0].ring("all");
    const key = KEYS.find((one) => ring.owners(one, 2).join() === "sick,b")!;
    const moves = { all: 0, majority: 0 };
    for (const policy of POLICIES) {
      nodes[0].ring(policy).watch(({ moveOf }) => void (moveOf(key) && moves[policy]++));
    }
    const servers = async (): Promise<Set<unknown>> => {
      const calls = healthy.flatMap((node) => POLICIES.map((name) => node.request(name, key)));
      return new Set(await Promise.all(calls));
    };
    const heal = afflict(cluster, ailment, "sick", ["a", "b", "c", "d"]);
    for (let second = 0; second < sized(150, 600); second++) {
      await cluster.sleep("1s");
      expect(nodes.filter((node) => node.ring("majority").isMine(key)).length).toBeLessThan(2);
      if (second >= 120) expect(await servers()).toEqual(new Set(["b"]));
    }
    heal();
    await cluster.sleep("3m");
    expect(await servers()).toEqual(new Set(["sick"]));
    expect(Math.max(moves.all, moves.majority)).toBeLessThanOrEqual(4);
  };
  // At night, the program itself sleeps for 13 minutes.
  await cluster.run(program, { within: "15m" });
});

test("a degraded member keeps its vote, jobs, locks and sole rings, and gets no new job or tick", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const nodes = await cluster.form(["a", "b", "sick"], (name) => ({ tags: { name } }));
    const [a, , sick] = nodes;
    const policy = "majority";
    const names = KEYS.slice(0, 10);
    const sole = POLICIES.map((one) => sick.ring(one, { policy: one, tags: { name: "sick" } }));
    const runners: string[] = [];
    const startJobs = (prefix: string): void => {
      for (const node of nodes) {
        const run = (): void => void runners.push(node.name);
        for (const name of names) node.single(prefix + name, run, { ring: "r", rebalance: true });
      }
    };
    for (const node of nodes) node.on("trouble", () => {});
    for (const node of nodes) node.ring("r", { policy });
    startJobs("old");
    const lock = await sick.acquireLock("x", { ring: "r" });
    await cluster.sleep("10s");
    expect(runners.splice(0)).toContain("sick");

    const heal = afflict(cluster, "blocked", "sick", []);
    await cluster.sleep("90s");
    heal();
    await cluster.sleep("2s");
    expect(KEYS.filter((key) => sick.ring("r").isMine(key))).toEqual([]);
    expect(a.ring("r").view.voters).toContain("sick");
    expect(runners).toEqual([]);
    expect(lock.signal.aborted).toBe(false);
    expect(sole.map((ring) => ring.isMine("x"))).toEqual([true, true]);

    startJobs("new");
    for (const name of names) {
      const [, , hasWon] = await Promise.all(nodes.map((node) => node.ring("r").once(name)));
      expect(hasWon).toBe(false);
    }
    expect(new Set(runners)).toEqual(new Set(["a", "b"]));
    await lock.release();
  });
});

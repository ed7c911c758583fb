/**
 * Rings while the network is cut: which side acts, and that never two do.
 * @module
 */
import { expect, test } from "vitest";
import { isNightly, SEED } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import type { RingPolicy } from "../../../runtime/options/policy-option.ts";
import { MEMBERSHIP_PRESETS } from "../../../gossip/swim/index.ts";
import { runCampaign } from "../../../../../simulator/src/campaign/program-campaign.ts";
import type { Trial } from "../../../../../simulator/src/campaign/trial.ts";
import { around, way } from "../../../../../simulator/src/network/place.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const NAMES = ["a", "b", "c", "d", "e"] as const;
const KEYS: readonly string[] = Array.from({ length: 20 }, (_, i) => `key-${i}`);

/** A cluster with a ring, whose nodes act for their keys every 20 ms. */
async function start(policy: RingPolicy, seed: number, options = {}) {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 5] } });
  /** Who acted for each key last, and when. */
  const acts = new Map<string, { name: string; at: number; isMine: () => boolean }>();
  const doubles = new Set<string>();
  const actedAt = new Map<string, number>();
  await cluster.form(NAMES, { preset: "local", ...options }, async (node, platform) => {
    const ring = node.ring("jobs", { policy });
    for (;;) {
      await platform.sleep(20);
      for (const key of KEYS.filter((each) => ring.isMine(each))) {
        const last = acts.get(key);
        const at = cluster.now();
        // An owner that gives a key up can be followed within 20 ms.
        const isRival = last !== undefined && last.name !== node.name && at - last.at < 20;
        if (isRival && last.isMine()) doubles.add(key);
        acts.set(key, { name: node.name, at, isMine: () => ring.isMine(key) });
        actedAt.set(node.name, at);
      }
    }
  });
  const acting = (): string => {
    const lately = [...actedAt].filter(([, at]) => cluster.now() - at < 100);
    return lately
      .map(([name]) => name)
      .sort()
      .join("");
  };
  return { cluster, doubles, acting };
}

/** The same, once the members have agreed on who belongs to the ring. */
async function startAgreed(...given: Parameters<typeof start>): ReturnType<typeof start> {
  const started = await start(...given);
  const { nodes } = started.cluster;
  await started.cluster.run(() => Promise.all(nodes.map((node) => node.ring("jobs").ready())));
  return started;
}

const whyOf = (node: HearsayNode): unknown => {
  try {
    return node.ring("jobs").owner("x");
  } catch (error) {
    return (error as { readonly received?: unknown }).received;
  }
};

test.each([
  { policy: "majority", acts: "cde", why: "minority" },
  { policy: "oldest", acts: "ab", why: undefined },
  { policy: { quorum: 3 }, acts: "cde", why: "noQuorum" },
  { policy: "none", acts: "", why: "memberMissing" },
] as const)("with the policy $policy, $acts go on and no key has two owners", async (given) => {
  const { policy, acts, why } = given;
  const { cluster, doubles, acting } = await startAgreed(policy, 7);
  await cluster.sleep("5s");
  expect(acting()).toBe("abcde");
  cluster.partition(["a", "b"], ["c", "d", "e"]);
  await cluster.sleep("20s");
  expect(acting()).toBe(acts);
  if (why !== undefined) expect(whyOf(cluster.node("a"))).toBe(why);
  cluster.repair();
  await cluster.sleep("10s");
  expect(acting()).toBe("abcde");
  expect([...doubles]).toEqual([]);
});

test("with the default policy, both sides go on, and agree again after the repair", async () => {
  const { cluster, doubles, acting } = await startAgreed("all", 3);
  cluster.partition(["a", "b"], ["c", "d", "e"]);
  await cluster.sleep("20s");
  expect(acting()).toBe("abcde");
  expect(doubles.size).toBeGreaterThan(0);
  cluster.repair();
  await cluster.sleep("10s");
  doubles.clear();
  await cluster.sleep("10s");
  expect([...doubles]).toEqual([]);
});

test("a side that only hears the others, and a paused node, stop before others take over", async () => {
  const { cluster, doubles, acting } = await startAgreed("majority", 5);
  cluster.links.cut(way(["d", "e"], ["a", "b", "c"]));
  await cluster.sleep("20s");
  expect(acting()).toBe("abc");
  cluster.repair();
  await cluster.sleep("10s");
  cluster.pause("b", "20s");
  await cluster.sleep("15s");
  expect(acting()).toBe("acde");
  await cluster.sleep("15s");
  expect(acting()).toBe("abcde");
  expect([...doubles]).toEqual([]);
});

test("a node that is cut off while it is paused does not act when it continues", async () => {
  const { cluster, doubles, acting } = await startAgreed({ quorum: 3 }, 1);
  await cluster.sleep("5s");
  cluster.pause("b", "8s");
  await cluster.sleep("2s");
  cluster.partition(["b"], ["a", "c", "d", "e"]);
  await cluster.sleep("20s");
  expect(acting()).toBe("acde");
  expect([...doubles]).toEqual([]);
});

// The rules of docs/protocols/agreement.md, Leases.
const HEARTBEAT_MS = MEMBERSHIP_PRESETS.local.probeIntervalMs / 2;
const LEASE_MS = 10 * HEARTBEAT_MS;
/**
 * A timestamp needs one heartbeat for its quorum and one for its return, and is replaced by the
 * third. The fourth heartbeat covers the latency.
 */
const LONGEST_STALL_MS = LEASE_MS - 4 * HEARTBEAT_MS;

test("no lease lapses while a member's traffic stalls for less than its lease allows", async () => {
  const { cluster, doubles, acting } = await startAgreed("majority", 5);
  await cluster.sleep(LEASE_MS);
  for (const name of NAMES) {
    cluster.links.clog(around(name), LONGEST_STALL_MS);
    // The extra step starts each stall at another point between two heartbeats.
    for (let ms = 0; ms <= 2 * LEASE_MS; ms += HEARTBEAT_MS / NAMES.length) {
      await cluster.sleep(HEARTBEAT_MS / NAMES.length);
      expect(acting(), `${ms} ms after the stall of ${name} began`).toBe("abcde");
    }
  }
  expect([...doubles]).toEqual([]);
});

// Retransmissions can stall a stream for any time, so no rule keeps a single lease under loss.
test("lost packets stop no majority, and all members act again within a lease", async () => {
  // This much loss can make a member degraded, which then owns no keys for minutes, despite its lease.
  const { cluster, doubles, acting } = await startAgreed("majority", 5, { degradation: false });
  await cluster.sleep("5s");
  cluster.links.setLoss(0.2);
  for (let i = 0; i < 60; i++) {
    await cluster.sleep("1s");
    expect(acting().length).toBeGreaterThan(NAMES.length / 2);
  }
  cluster.links.setLoss(0);
  await cluster.sleep(LEASE_MS);
  expect(acting()).toBe("abcde");
  expect([...doubles]).toEqual([]);
});

test.each(["majority", "oldest", "none"] as const)(
  "a network that is cut before the members have agreed does not get two lists (%s)",
  async (policy) => {
    const { cluster, doubles, acting } = await start(policy, 6);
    cluster.partition(["a", "b"], ["c", "d", "e"]);
    await cluster.sleep("30s");
    expect(acting()).toBe({ majority: "cde", oldest: "ab", none: "" }[policy]);
    cluster.repair();
    await cluster.sleep("20s");
    expect(acting()).toBe("abcde");
    expect([...doubles]).toEqual([]);
  },
);

test("newcomers on the smaller side do not make it the greater one", async () => {
  const { cluster, acting } = await startAgreed("majority", 9);
  await cluster.sleep("5s");
  for (const name of ["f", "g", "h"]) cluster.createNode({ name });
  cluster.partition(["a", "b", "f", "g", "h"], ["c", "d", "e"]);
  await cluster.sleep("10s");
  for (const name of ["f", "g", "h"]) {
    const node = await cluster.launch({ name, seeds: ["a"], preset: "local" });
    node.ring("jobs", { policy: "majority" });
  }
  await cluster.sleep("20s");
  expect(acting()).toBe("cde");
  expect(whyOf(cluster.node("f"))).toBe("minority");
});

test("a quorum that two sides can have is reported", async () => {
  const cluster = new VirtualCluster({ seed: 2 });
  await cluster.run(async () => {
    const [a] = await cluster.form(["a", "b", "c", "d"], { preset: "local" });
    const troubles: string[] = [];
    a.on("trouble", ({ error }) => troubles.push(error.message));
    a.ring("jobs", { policy: { quorum: 2 } });
    await cluster.sleep("1s");
    expect(troubles.join()).toContain("Set at least 3 on all nodes");
    expect(troubles).toHaveLength(1);
  });
});

test("under random faults, no policy lets two nodes own a key", async () => {
  const policies = ["majority", "oldest", "none"] as const;
  const trial = (): Trial => ({
    program: (node) => policies.forEach((policy) => node.ring(policy, { policy })),
    always: ({ nodes }) => {
      for (const policy of policies) {
        for (const key of KEYS) {
          const owners = nodes.filter((node) => node.ring(policy).isMine(key));
          if (owners.length > 1) {
            throw new Error(`${policy}: ${owners.map(({ name }) => name).join()} own ${key}`);
          }
        }
      }
    },
  });
  const ofTheNetwork = ["partition", "isolation", "cut", "repair"];
  const ofProcesses = ["pause", "resume", "crash", "restart", "leave", "newcomer"];
  const faults = [...ofTheNetwork, ...ofProcesses];
  const run = (seeds: number, firstSeed: number) =>
    runCampaign(trial, { seeds, firstSeed, nodes: [3, 5], faults });
  // Only fixed seeds are sure to draw both faults.
  const report = await run(3, 1);
  expect(report.faults).toMatchObject({ cut: expect.any(Number), pause: expect.any(Number) });
  if (isNightly) await run(10, SEED);
});

test("all keys have owners throughout a long deployment with new names", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const program = (node: HearsayNode): void => void node.ring("jobs", { policy: "majority" });
    const old = await cluster.form([..."abcdefgh"], {}, program);
    await cluster.sleep("1m");
    for (const node of old) {
      await cluster.launch({ name: `new-${node.name}`, seeds: [node.name] }, program);
      await cluster.sleep("8s");
      await node.leave();
      await node.stop();
      await cluster.sleep("8s");
      const rings = cluster.nodes.map((each) => each.ring("jobs"));
      expect(KEYS.filter((key) => !rings.some((ring) => ring.isMine(key)))).toEqual([]);
    }
  });
});

test("members agree although the first one does not have the ring open", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [, ...others] = await cluster.form(["a", "b", "c"], { preset: "local" });
    const jobs = others.map((node) => node.single("job", () => {}, { policy: "majority" }));
    await cluster.sleep("1m");
    expect(jobs.filter(({ isHere }) => isHere)).toHaveLength(1);
  });
});

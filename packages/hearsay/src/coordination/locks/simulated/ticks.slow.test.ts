/**
 * With a policy, a tick runs at most once, also when one ring takes the place of another.
 * @module
 */
import { describe, expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import { removeMissing, TickFleet } from "../../../../../simulator/src/test/tick-fleet.ts";
import type { PolicyName } from "../../../../../simulator/src/test/tick-fleet.ts";
import { VirtualArbiter } from "../../../../../simulator/src/programs/virtual-arbiter.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const SEEDS = seeds(1, 8);
/** With this seed, the kill comes before an instance has learned that another has run a tick. */
const KILL_BEFORE_ANSWER = 863_883_395;
const OLD = ["old1", "old2", "old3"];
const BLUE = ["blue1", "blue2"];
const GREEN = ["green1", "green2"];
const CHANGES: [PolicyName, PolicyName][] = [
  ["all", "majority"],
  ["all", "arbiter"],
  ["majority", "arbiter"],
  ["majority", "oldest"],
  ["majority", "all"],
  ["arbiter", "majority"],
];

async function expectOnce(fleet: TickFleet, seed: number): Promise<void> {
  await fleet.untilTickRuns();
  await fleet.sleep(4000);
  expect(fleet.repeated, `seed ${seed}`).toEqual([]);
  expect(fleet.lostSilently, `seed ${seed}`).toEqual([]);
}

async function roll(
  fleet: TickFleet,
  policy: PolicyName,
  how: "close" | "kill",
  behind?: string,
): Promise<void> {
  for (const name of OLD) {
    await fleet.start([name.replace("old", "new")], policy, behind ? { behind } : {});
    await fleet.sleep(5000);
    await fleet.end([name], how);
  }
  if (how === "kill") await removeMissing(fleet.cluster);
}

describe.each(CHANGES)("from the policy %s to %s", (before, after) => {
  test("the new ring inherits the ticks, also for instances with late clocks", async () => {
    for (const seed of SEEDS) {
      const fleet = new TickFleet({ seed });
      await fleet.start(OLD, before);
      await fleet.sleep(12_000);
      await roll(fleet, after, "close", "8s");
      await expectOnce(fleet, seed);
      expect([...fleet.skipped], `seed ${seed}`).toEqual([]);
    }
  });

  test("if the old instances are killed, waiting calls are skipped and reported", async () => {
    for (const seed of SEEDS) {
      const fleet = new TickFleet({ seed });
      await fleet.start(OLD, before);
      await fleet.untilTickRuns();
      await fleet.sleep(2000);
      await roll(fleet, after, "kill");
      await expectOnce(fleet, seed);
      expect(fleet.skipped.size, `seed ${seed}`).toBeGreaterThan(0);
    }
  });

  test.each(["close", "kill"] as const)("tokens grow after %s, with late clocks", async (how) => {
    const cluster = new VirtualCluster({ seed: 1 });
    const store = new VirtualArbiter(cluster);
    const tokens: number[] = [];
    const launch = (name: string, kind: PolicyName, behind: string) =>
      cluster.launch({ name, seeds: ["old"] }, (node, platform) => {
        cluster.stepClock(name, behind);
        const policy = kind === "arbiter" ? { arbiter: store.client(node, platform) } : kind;
        node.single("job", ({ token }) => void tokens.push(token), { policy });
      });
    const old = await launch("old", before, "0s");
    await cluster.until(() => tokens.length === 1);
    await cluster.sleep("3s");
    for (const name of ["a", "b"]) await launch(name, after, "-1h");
    await cluster.sleep("3s");
    await cluster.run(() => (how === "close" ? old.close() : cluster.kill(old)));
    await removeMissing(cluster);
    await cluster.until(() => tokens.length === 2, { within: "1m" });
    expect(tokens[1]).toBeGreaterThan(tokens[0]!);
  });
});

test("an arbiter waits for instances under the policy all that have not run a tick yet", async () => {
  const fleet = new TickFleet({ seed: 1 }, 3_600_000);
  await fleet.start(["old"], "all");
  await fleet.start(["new"], "arbiter");
  await fleet.cluster.sleep("5s");
  expect(fleet.arbiter.record("cron")).toBeUndefined();
  await fleet.end(["old"], "close");
  await fleet.cluster.until(() => fleet.cluster.node("new").ring("cron").leaseMs > 0);
});

describe("with an arbiter", () => {
  async function blueAndGreen(seed: number, behind = "0s"): Promise<TickFleet> {
    const fleet = new TickFleet({ seed });
    await fleet.start(BLUE, "arbiter");
    await fleet.sleep(12_000);
    await fleet.start(GREEN, "arbiter", { seeds: GREEN, behind });
    await fleet.sleep(8000);
    return fleet;
  }

  test.each(["close", "kill"] as const)(
    "green inherits the ticks after blue's %s, although the two never meet",
    async (how) => {
      for (const seed of seeds(1, 8, [KILL_BEFORE_ANSWER])) {
        const fleet = await blueAndGreen(seed, "10s");
        await fleet.end(BLUE, how);
        await expectOnce(fleet, seed);
        expect([...fleet.skipped], `seed ${seed}`).toEqual([]);
      }
    },
  );

  test("a tick is in the record before it runs, so a crash at that moment does not repeat it", async () => {
    for (const seed of SEEDS) {
      const fleet = await blueAndGreen(seed);
      await fleet.untilTickRuns();
      await fleet.end(BLUE, "kill");
      await expectOnce(fleet, seed);
    }
  });

  test("if the record cannot hold all ticks, green skips its waiting calls", async () => {
    const fleet = await blueAndGreen(1);
    const ring = fleet.cluster.node("blue1").ring("cron");
    const keys = Array.from({ length: 200 }, (_, i) => String(i).padEnd(400, "é").slice(0, 250));
    const runs = await fleet.cluster.run(() => Promise.all(keys.map((key) => ring.once(key))));
    expect(runs).not.toContain(false);
    expect(fleet.arbiter.record("cron")?.value.length).toBeLessThan(64 << 10);
    await fleet.end(BLUE, "close");
    await expectOnce(fleet, 1);
    expect(fleet.skipped.size).toBeGreaterThan(0);
  });

  test.each(["isDown", "isReadOnly"] as const)(
    "after an outage (%s), members with state go before a newcomer",
    async (fault) => {
      for (const seed of seeds(6, 16)) {
        const fleet = new TickFleet({ seed });
        await fleet.start(BLUE, "arbiter");
        await fleet.sleep(4000);
        fleet.arbiter[fault] = true;
        await fleet.sleep(3000);
        await fleet.start(["new1", "new2"], "arbiter", { behind: "6s" });
        await fleet.sleep(8000 + 1000 * (seed % 6));
        fleet.arbiter.mend();
        await expectOnce(fleet, seed);
        expect([...fleet.troubles], `seed ${seed}`).not.toContain("ERR_MEMORY_LOST");
      }
    },
  );

  test("a live leader restores a deleted record, and no lease ends", async () => {
    for (const seed of SEEDS) {
      const fleet = await blueAndGreen(seed);
      fleet.arbiter.delete("cron");
      const ring = fleet.cluster.node("blue1").ring("cron");
      for (let i = 0; i < 100; i++) {
        await fleet.cluster.sleep(100);
        expect(ring.leaseMs, `seed ${seed}`).toBeGreaterThan(0);
      }
      await expectOnce(fleet, seed);
      expect([...fleet.runs.values()].flat().join()).not.toContain("green");
      expect([...fleet.troubles]).toContain("ERR_ARBITER");
    }
  });

  test("if the leader is lost with the record, leases are waited out and its follower goes first", async () => {
    for (const seed of SEEDS) {
      const fleet = await blueAndGreen(seed, "10s");
      const { cluster } = fleet;
      const leader = cluster.node("blue1").rings()[0]?.coordinator ?? "";
      const follower = BLUE.find((name) => name !== leader) ?? "";
      fleet.arbiter.cutOff.add(leader);
      cluster.partition([leader], [follower, ...GREEN]);
      fleet.arbiter.delete("cron");
      await cluster.sleep("3s");
      await fleet.start(["new"], "arbiter", { seeds: [] });
      const leased = (): string[] =>
        cluster.nodes.filter((node) => node.ring("cron").leaseMs > 0).map(({ name }) => name);
      await cluster.until(() => !leased().includes(leader));
      expect(leased().filter((name) => name !== follower)).toEqual([]);
      await cluster.until(() => leased().length === 0);
      await cluster.until(() => leased().length > 0);
      expect(leased(), `seed ${seed}`).toEqual([follower]);
      await expectOnce(fleet, seed);
      expect([...fleet.troubles]).toContain("ERR_MEMORY_LOST");
    }
  });

  test("if a cluster is lost with the record, the next one skips its waiting calls", async () => {
    for (const seed of SEEDS) {
      const fleet = await blueAndGreen(seed);
      await fleet.untilTickRuns();
      await fleet.end(BLUE, "kill");
      fleet.arbiter.delete("cron");
      await expectOnce(fleet, seed);
    }
  });

  test("a key can be used again after its memory has expired in the record", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    const store = new VirtualArbiter(cluster);
    const script = async (name: string): Promise<boolean> => {
      const node = await cluster.launch({ name }, (own, platform) => {
        own.ring("cron", { policy: { arbiter: store.client(own, platform) } });
      });
      const once = (): Promise<boolean> => node.ring("cron").once("cleanup", { ttlMs: 10_000 });
      return cluster.run(() => once().finally(() => node.close()));
    };
    expect([await script("first"), await script("second")]).toEqual([true, false]);
    await cluster.sleep("31s");
    expect(await script("third")).toBe(true);
  });
});

test.each(["majority", "arbiter"] as const)(
  "with %s, a partitioned instance whose clock is minutes behind repeats no tick",
  async (policy) => {
    for (const seed of seeds(1, 4)) {
      const fleet = new TickFleet({ seed }, 5000);
      const { cluster } = fleet;
      await fleet.start(["a", "b"], policy);
      await cluster.sleep("290s");
      await fleet.start(["late"], policy, { behind: "285s" });
      await fleet.sleep(5000);
      cluster.partition(["a", "b"], ["late"]);
      await fleet.sleep(240_000);
      cluster.repair();
      await cluster.until(() => cluster.node("late").ring("cron").leaseMs > 0);
      await expectOnce(fleet, seed);
    }
  },
);

test("a ring that recovers without a quorum's memory skips the calls that waited", async () => {
  for (const seed of SEEDS) {
    const fleet = new TickFleet({ seed });
    const { cluster } = fleet;
    await fleet.start(["a", "b", "c"], "majority");
    await fleet.untilTickRuns();
    await fleet.sleep(2000);
    cluster.partition(["a", "b"], ["c"]);
    await fleet.sleep(10_000);
    await Promise.all([cluster.kill("a"), cluster.kill("b")]);
    cluster.repair();
    await cluster.run(() => Promise.all([cluster.restart("a"), cluster.restart("b")]));
    await expectOnce(fleet, seed);
    expect(fleet.skipped.size, `seed ${seed}`).toBeGreaterThan(0);
  }
});

test("when two rings meet, the remaining one learns the ticks of the other", async () => {
  for (const seed of SEEDS) {
    const cluster = new VirtualCluster({ seed });
    const nodes = [await cluster.launch({ name: "a" }), await cluster.launch({ name: "b" })];
    const rings = nodes.map((node) => node.ring("cron", { policy: "majority" }));
    await cluster.run(async () => {
      for (const [i, ring] of rings.entries()) expect(await ring.once(`own${i}`)).toBe(true);
      await nodes[0]!.join([nodes[1]!.address]);
      await cluster.until(() => rings.every(({ members }) => members.length === 2));
      expect([await rings[0]!.once("own1"), await rings[1]!.once("own0")]).toEqual([false, false]);
    });
  }
});

test("a member that returns to a ring which has lost its memory brings its ticks", async () => {
  for (const seed of SEEDS) {
    const fleet = new TickFleet({ seed });
    const { cluster, arbiter } = fleet;
    await fleet.start(["a"], "arbiter");
    const ring = cluster.node("a").ring("cron");
    expect(await cluster.run(() => ring.once("monday"))).toBe(true);
    arbiter.cutOff.add("a");
    arbiter.delete("cron");
    await fleet.start(["b"], "arbiter", { seeds: [] });
    await fleet.sleep(8000);
    arbiter.mend();
    await cluster.run(() => cluster.node("b").join(["a"]));
    await cluster.until(() => ring.members.length === 2);
    expect(await cluster.run(() => cluster.node("b").ring("cron").once("monday"))).toBe(false);
  }
});

test("a replacement that never reached the old instances skips the calls that waited for them", async () => {
  for (const seed of SEEDS) {
    const fleet = new TickFleet({ seed });
    const { cluster } = fleet;
    await fleet.start(OLD, "majority", { discovery: "auto" });
    await fleet.sleep(4000);
    await fleet.start(["new"], "majority", { discovery: "auto" });
    cluster.partition(OLD, ["new"]);
    await fleet.sleep(15_000);
    await fleet.end(OLD, "close");
    await expectOnce(fleet, seed);
    expect(fleet.skipped.size, `seed ${seed}`).toBeGreaterThan(0);
  }
});

test.each(["all", "majority", "arbiter"] as const)(
  "with %s, the first call of a new cluster succeeds within a second of the wait for other members",
  async (kind) => {
    const cluster = new VirtualCluster({ seed: 1 });
    const store = new VirtualArbiter(cluster);
    const node = await cluster.launch({ name: "a" }, (own, platform) => {
      own.ring("cron", {
        policy: kind === "arbiter" ? { arbiter: store.client(own, platform) } : kind,
      });
    });
    const within = kind === "arbiter" ? "1s" : "6s";
    expect(await cluster.run(() => node.ring("cron").once("x"), { within })).toBe(true);
  },
);

test("calls that wait for the quorum of a new cluster are not skipped", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const open = async (name: string) =>
    (await cluster.launch({ name, seeds: ["a", "b"] })).ring("cron", { policy: { quorum: 2 } });
  const call = (await open("a")).once("migrate");
  await cluster.sleep("40s");
  await open("b");
  expect(await cluster.run(() => call)).toBe(true);
});

test("a call that times out is reported", async () => {
  const fleet = new TickFleet({ seed: 1 });
  fleet.arbiter.isDown = true;
  await fleet.start(["a"], "arbiter");
  const ring = fleet.cluster.node("a").ring("cron");
  expect(await fleet.cluster.run(() => ring.once("monday", { ttlMs: 1000 }))).toBe(false);
  await fleet.cluster.sleep(1);
  expect([...fleet.skipped]).toEqual(["monday"]);
});

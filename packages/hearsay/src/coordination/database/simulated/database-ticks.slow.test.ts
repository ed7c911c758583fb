import { describe, expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../entry/index.ts";
import { TickFleet } from "../../../../../simulator/src/test/tick-fleet.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

const SEEDS = seeds(1, 10);

function expectEachOnce(fleet: TickFleet): void {
  expect(fleet.repeated).toEqual([]);
  expect(fleet.lostSilently).toEqual([]);
}

/** A crash between the grant and the start of a tick loses that tick, because no member can know whether it has run. */
async function killBetweenTicks(fleet: TickFleet, names: string[]): Promise<void> {
  await fleet.cluster.sleep(2500 - (fleet.cluster.wallMs() % 2000));
  await fleet.end(names, "kill");
}

/** Nodes with the ring `cron` open, and the keys that they have reported as skipped. */
async function formed<const Names extends readonly string[]>(names: Names) {
  const cluster = new VirtualCluster({ seed: 1 });
  const database = new VirtualDatabase(cluster);
  const skipped: string[] = [];
  const program = (node: HearsayNode): void => {
    node.ring("cron");
    node.on("trouble", ({ error }) => {
      if (error.code === "ERR_TICK_SKIPPED") skipped.push(error.message);
    });
  };
  const nodes = await cluster.form(names, { database }, program);
  await cluster.run(() => Promise.all(nodes.map((node) => node.ring("cron").ready())));
  return { cluster, database, nodes, skipped };
}

describe("with a database", () => {
  test.each(SEEDS)("a tick runs once across Recreate with lagging clocks (%i)", async (seed) => {
    const fleet = new TickFleet({ seed });
    await fleet.start(["a", "b"], "database");
    await fleet.sleep(10_000);
    await killBetweenTicks(fleet, ["a", "b"]);
    await fleet.start(["c", "d"], "database", { behind: "8s" });
    await fleet.sleep(10_000);
    await fleet.untilTickRuns("3s");
    expectEachOnce(fleet);
    expect([...fleet.troubles]).toEqual([]);
  });

  test.each(SEEDS)("two live clusters share their ticks, without a leader (%i)", async (seed) => {
    const fleet = new TickFleet({ seed });
    await fleet.start(["blue1", "blue2"], "database");
    await fleet.sleep(4000);
    await fleet.start(["green"], "database", { seeds: ["green"] });
    await fleet.sleep(8000);
    fleet.cluster.stepClock("green", "100ms");
    await fleet.sleep(8000);
    expect(fleet.cluster.node("green").ring("cron").leaseMs).toBe(0);
    expect([...fleet.runs.values()].flat()).toContain("green");
    expectEachOnce(fleet);
    expect([...fleet.skipped]).toEqual([]);
  });

  test("a key lasts three days, unless its call passes ttlMs", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    const database = new VirtualDatabase(cluster);
    /** Starts an instance after a pause, and returns the rows after its clean-up, and its results. */
    const after = async (hours: number): Promise<unknown[]> => {
      await cluster.sleep(hours * 3_600_000);
      const node = await cluster.launch({ name: `n${hours}`, seeds: [`n${hours}`], database });
      const ring = node.ring("cron");
      await cluster.sleep("30s");
      const rows = database.rowCount;
      return cluster.run(async () => {
        const results = [await ring.once("default"), await ring.once("short", { ttlMs: 300_000 })];
        await node.close();
        return [rows, ...results];
      });
    };
    const [rows, ...first] = await after(0);
    expect(first).toEqual([true, true]);
    expect(await after(71)).toEqual([Number(rows) + 1, false, true]);
    expect(await after(2)).toEqual([rows, true, true]);
  });

  test("ticks spread over the members, and cost one claim each", async () => {
    const { cluster, database, nodes } = await formed(["a", "b", "c"]);
    await cluster.sleep("2s");
    const keys = Array.from({ length: 30 }, (_, i) => `tick${i}`);
    const countRuns = async (node: HearsayNode): Promise<number> => {
      const results = await Promise.all(keys.map((key) => node.ring("cron").once(key)));
      return results.filter(Boolean).length;
    };
    const runs = await cluster.run(() => Promise.all(nodes.map(countRuns)));
    expect(Math.min(...runs)).toBeGreaterThan(0);
    expect(runs.reduce((sum, count) => sum + count)).toBe(30);
    expect(database.calls.claimTick).toBe(30);
    expect(await cluster.run(() => Promise.all(nodes.map(countRuns)))).toEqual([0, 0, 0]);
  });

  test("a member without the ring's tags runs no tick", async () => {
    const { cluster, database, nodes } = await formed(["a"]);
    const ring = nodes[0].ring("workers", { tags: { role: "worker" } });
    expect(await cluster.run(() => ring.once("x"), { within: "1s" })).toBe(false);
    expect(database.calls.claimTick).toBe(0);
  });

  test("a claim whose reply was lost still wins, even while its node closes", async () => {
    const { cluster, database, nodes, skipped } = await formed(["a"]);
    database.losesAnswers = true;
    const call = nodes[0].ring("cron").once("x");
    await cluster.until(() => database.calls.claimTick === 2);
    const closed = nodes[0].close();
    await cluster.sleep("1s");
    database.mend();
    expect(await cluster.run(() => Promise.all([call, closed]))).toEqual([true, undefined]);
    expect(skipped).toEqual([]);
  });

  test("a closing node leaves a tick that it has not claimed to the others", async () => {
    const { cluster, database, nodes } = await formed(["a", "b"]);
    database.isDown = true;
    const calls = nodes.map((node) => node.ring("cron").once("x"));
    await cluster.sleep("1s");
    const closed = nodes[0].close();
    database.mend();
    expect(await cluster.run(() => Promise.all([...calls, closed]))).toEqual([
      false,
      true,
      undefined,
    ]);
  });

  test("a slow database still grants a tick", async () => {
    const { cluster, database, nodes } = await formed(["a"]);
    database.delayMs = 3000;
    expect(await cluster.run(() => nodes[0].ring("cron").once("x"))).toBe(true);
  });

  test("a call that has waited in vain is false, and reports the cause", async () => {
    const { cluster, database, nodes, skipped } = await formed(["a"]);
    database.isDown = true;
    expect(await cluster.run(() => nodes[0].ring("cron").once("x", { ttlMs: 5000 }))).toBe(false);
    await cluster.sleep("1s");
    expect(skipped).toEqual([expect.stringMatching(/skipped x .*refused the connection/u)]);
  });

  test("a call that is aborted during its claim rejects, and reports the tick", async () => {
    const { cluster, database, nodes, skipped } = await formed(["a"]);
    const controller = new AbortController();
    database.commitDelayMs = 500;
    const call = nodes[0].ring("cron").once("x", { signal: controller.signal });
    await cluster.until(() => database.calls.claimTick === 1);
    controller.abort(new Error("no longer wanted"));
    await expect(call).rejects.toThrow("no longer wanted");
    await cluster.sleep("1s");
    expect(skipped).toEqual([expect.stringContaining("before the database confirmed")]);
  });

  test("an explicit policy keeps ticks in the ring", async () => {
    const { cluster, database, nodes } = await formed(["a"]);
    database.isDown = true;
    const ring = nodes[0].ring("local", { policy: "all" });
    expect(await cluster.run(() => ring.once("x"), { within: "5s" })).toBe(true);
  });
});

describe.each(["databaseArbiter", "all"] as const)("a rollout from %s", (before) => {
  test.each(SEEDS)("runs no tick twice, node by node (%i)", async (seed) => {
    const fleet = new TickFleet({ seed });
    const leaders = (): Set<string | undefined> => {
      const acting = fleet.cluster.nodes.filter((node) => node.ring("cron").leaseMs > 0);
      return new Set(acting.map((node) => node.ring("cron").group.leader));
    };
    await fleet.start(["old1", "old2"], before);
    await fleet.sleep(6000);
    for (const [i, how] of (["kill", "close"] as const).entries()) {
      await fleet.start([`new${i + 1}`], "database", { behind: i === 0 ? "0s" : "5s" });
      await fleet.sleep(8000);
      if (before !== "all") expect(leaders().size).toBe(1);
      await (how === "kill" ? killBetweenTicks(fleet, ["old1"]) : fleet.end(["old2"], how));
      await fleet.sleep(8000);
    }
    await fleet.start(["new3"], "database", { behind: "20s" });
    await fleet.untilTickRuns();
    await fleet.sleep(6000);
    expectEachOnce(fleet);
  });
});

describe("a rollout from the arbiter alone", () => {
  test.each(SEEDS)(
    "runs no tick twice in blue-green, and ends with rows alone (%i)",
    async (seed) => {
      const fleet = new TickFleet({ seed }, 4000);
      const { cluster, database } = fleet;
      await fleet.start(["blue"], "databaseArbiter");
      await fleet.sleep(4000);
      await fleet.start(["green"], "database", { seeds: ["green"], behind: "6s" });
      await fleet.sleep(12_000);
      expect(cluster.node("green").ring("cron").leaseMs).toBe(0);
      expect(database.calls.claimTick).toBe(0);
      await killBetweenTicks(fleet, ["blue"]);
      await fleet.untilTickRuns();
      await fleet.sleep(4000);
      expectEachOnce(fleet);

      const other = await cluster.launch({ name: "other", seeds: ["other"], database });
      const once = (key: string) => other.ring("cron").once(key, { ttlMs: 1000 });
      expect(await cluster.run(() => once("needs no leader"))).toBe(true);
    },
  );

  test.each([
    ["has no database, and opens the ring only when its tick is due", false],
    ["has the database, but still names its own policy", true],
  ])("respects an old member that %s", async (_, hasDatabase) => {
    const cluster = new VirtualCluster({ seed: 1 });
    const database = new VirtualDatabase(cluster);
    const services = database.client("new").connect(undefined);
    const claimTick: typeof services.claimTick = async (claim) => {
      const isMine = await services.claimTick(claim);
      await new Promise<void>((resolve) => cluster.setTimeout(resolve, 1500));
      return isMine;
    };
    const slow = { name: "slow replies", connect: () => ({ ...services, claimTick }) };
    const [old, fresh] = await cluster.form(["old", "new"], (name) => {
      if (name === "new") return { seeds: ["old"], database: slow };
      return { seeds: ["old"], ...(hasDatabase && { database }) };
    });
    const policy = { arbiter: database.client("old").connect(undefined).arbiter };
    await cluster.run(() => fresh.ring("cron").ready());
    if (hasDatabase) await cluster.run(() => old.ring("cron", { policy }).ready());
    const first = fresh.ring("cron").once("x");
    await cluster.until(() => database.calls.claimTick === 1);
    const second = old.ring("cron", { policy }).once("x");
    expect(await cluster.run(() => Promise.all([first, second]))).toEqual([true, false]);
  });
});

describe.each(["majority", "all"] as const)("the last instance with the policy %s", (policy) => {
  const ttl = { ttlMs: 30_000 };

  test.each([
    ["is killed", "waited"],
    ["is killed", "joins later"],
    ["is killed", "replaces the next instance"],
    ["closes", "waited"],
  ])("%s, and an instance that %s does not repeat its tick", async (how, caller) => {
    const cluster = new VirtualCluster({ seed: 1 });
    const database = new VirtualDatabase(cluster);
    const skipped: unknown[] = [];
    const open = async (name: string) => {
      const node = await cluster.launch({ name, discovery: "auto", database });
      node.on("trouble", ({ error }) => {
        if (error.code === "ERR_TICK_SKIPPED") skipped.push(error.received);
      });
      return node.ring("cron");
    };
    await cluster.run(async () => {
      const old = await cluster.launch({ name: "old", discovery: "auto" });
      const oldRing = old.ring("cron", { policy });
      await oldRing.ready();
      let ring = await open("new");
      await cluster.sleep("5s");
      expect(await oldRing.once("report", ttl)).toBe(true);
      await (how === "closes" ? old.close() : cluster.kill(old));
      await cluster.until(() => ring.leaseMs > 0);
      if (caller === "replaces the next instance") await cluster.node("new").close();
      if (caller !== "waited") ring = await open("later");
      await cluster.sleep("2s");
      expect(await ring.once("report", ttl)).toBe(false);
      await cluster.sleep(how === "closes" ? 1 : ttl.ttlMs);
      expect(await ring.once("next", ttl)).toBe(true);
      expect(skipped).toEqual(how === "closes" ? [] : [["report"]]);
    });
  });
});

/** Ticks pass between the real code of the previous version and today's. */
import { describe, expect, test } from "vitest";
import { removeMissing, TickFleet } from "../../packages/simulator/src/test/tick-fleet.ts";
import { seeds } from "../../scripts/gate.mjs";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();
const OLD = ["old1", "old2", "old3"];

function fleetOf(seed: number): TickFleet {
  return new TickFleet({
    seed,
    makeNode: (options, ports) =>
      (options.name?.startsWith("old") ? makeOld(options, ports as never) : undefined) as never,
  });
}

/** The old ring has left neither ticks nor rows, so only a call whose `ttlMs` has passed since is safe. */
async function expectPauseOfOneTtl({ cluster, skipped }: TickFleet): Promise<void> {
  const ring = cluster.node("new1").ring("cron");
  await cluster.until(() => ring.leaseMs > 0, { within: "40s" });
  await cluster.sleep("6s");
  expect(await cluster.run(() => ring.once("long", { ttlMs: 60_000 }))).toBe(false);
  expect(await cluster.run(() => ring.once("short", { ttlMs: 5000 }))).toBe(true);
  expect([...skipped]).toContain("long");
}

test.each(["all", "majority"] as const)(
  "a graceful upgrade from %s to a database skips no tick",
  async (before) => {
    for (const seed of seeds(1, 5)) {
      const fleet = fleetOf(seed);
      await fleet.start(OLD, before);
      await fleet.untilTickRuns();
      for (const name of OLD) {
        await fleet.start([name.replace("old", "new")], "database", { behind: "3s" });
        await fleet.sleep(2000);
        await fleet.end([name], "close");
      }
      await fleet.untilTickRuns();
      await fleet.sleep(3000);
      expect([...fleet.repeated, ...fleet.skipped], `seed ${seed}`).toEqual([]);
    }
  },
);

describe.each(["close", "kill"] as const)("old instances end by %s", (how) => {
  test.each([
    ["all", "majority"],
    ["majority", "arbiter"],
    ["arbiter", "majority"],
    ["arbiter", "arbiter"],
  ] as const)("no tick repeats in a rolling upgrade from %s to %s", async (before, after) => {
    for (const seed of seeds(1, 5)) {
      const fleet = fleetOf(seed);
      await fleet.start(OLD, before);
      await fleet.untilTickRuns();
      for (const name of OLD) {
        await fleet.start([name.replace("old", "new")], after);
        await fleet.sleep(5000);
        await fleet.end([name], how);
      }
      if (how === "kill") await removeMissing(fleet.cluster);
      await fleet.untilTickRuns();
      await fleet.sleep(3000);
      expect(fleet.repeated, `seed ${seed}`).toEqual([]);
      expect(fleet.skipped.size > 0, `seed ${seed}`).toBe(how === "kill" && before !== after);
    }
  });

  test.each(["all", "databaseArbiter"] as const)(
    "no tick repeats in a rolling upgrade from %s to a database",
    async (before) => {
      for (const seed of seeds(1, 3)) {
        const fleet = fleetOf(seed);
        await fleet.start(OLD, before);
        await fleet.untilTickRuns();
        for (const name of OLD) {
          await fleet.start([name.replace("old", "new")], "database");
          await fleet.sleep(5000);
          await fleet.end([name], how);
        }
        if (how === "kill" && before === "all") await expectPauseOfOneTtl(fleet);
        else await fleet.untilTickRuns();
        await fleet.sleep(3000);
        expect(fleet.repeated, `seed ${seed}`).toEqual([]);
      }
    },
  );
});

test("an old node reads today's record, waits for its holder, and continues its tokens", async () => {
  const fleet = fleetOf(1);
  const read = (): { coordinator: string; ceiling: number; memory?: unknown } =>
    JSON.parse(fleet.arbiter.record("cron")?.value ?? "");
  await fleet.start(["new"], "arbiter");
  await fleet.start(["old"], "arbiter", { seeds: [], behind: "1h" });
  await fleet.sleep(10_000);
  const before = read();
  expect(before).toMatchObject({ coordinator: "new", memory: { ticks: expect.anything() } });
  await fleet.end(["new"], "close");
  await fleet.cluster.sleep("2s");
  expect(read().coordinator).toBe("old");
  expect(read().ceiling).toBeGreaterThan(before.ceiling);
});

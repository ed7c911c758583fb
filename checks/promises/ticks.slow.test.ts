/** The real code of the previous release continues from today's arbiter record. */
import { expect, test } from "vitest";
import { TickFleet } from "../../packages/simulator/src/test/tick-fleet.ts";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();

function fleetOf(seed: number): TickFleet {
  return new TickFleet({
    seed,
    makeNode: (options, ports) =>
      (options.name?.startsWith("old") ? makeOld(options, ports as never) : undefined) as never,
  });
}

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

test("a key without ttlMs stays lasting while an old node leads the ring", async () => {
  const { cluster } = fleetOf(1);
  const open = async (name: string) => {
    const ring = (await cluster.launch({ name, discovery: "auto" })).ring("cron");
    await ring.once(`start of ${name}`);
    return ring;
  };
  await cluster.run(
    async () => {
      const [old, first] = [await open("old"), await open("new1")];
      expect([await first.once("report"), await old.once("report")]).toEqual([true, false]);
      expect(await old.once("reused", { ttlMs: 300_000 })).toBe(true);
      const second = await open("new2");
      await cluster.node("old").close();
      await cluster.sleep("16m");
      await second.once("lets the ring forget");
      expect([await second.once("report"), await second.once("reused")]).toEqual([false, true]);
    },
    { within: "1h" },
  );
});

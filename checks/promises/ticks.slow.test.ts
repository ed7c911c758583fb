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

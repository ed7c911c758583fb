import { expect, test } from "vitest";
import { compare } from "./compare.ts";
import { scenarioOf } from "./scenario.ts";
import { runOnSockets } from "./real.ts";
import { runSimulated } from "./virtual.ts";

const SCENARIO = scenarioOf(6, 30);

test("the simulator produces the same counts for the same seed, and every crash and leave is heard of", () => {
  const run = runSimulated(SCENARIO, 7);
  expect(runSimulated(SCENARIO, 7)).toEqual(run);
  expect(run.firstMs).toHaveLength(2);
  for (const ms of [...run.firstMs, ...run.fullMs, ...run.leftMs]) {
    expect(ms).toBeGreaterThan(0);
    expect(ms).toBeLessThan(15_000);
  }
  expect(run.messages["ping"]).toBeGreaterThan(100);
});

test("a comparison shows what differs", () => {
  const one = runSimulated(SCENARIO, 1);
  const { rows } = compare(SCENARIO, { ...one, packets: 2 * one.packets, lateMs: 3 }, [one, one]);
  const [packets, ping] = rows;
  expect(packets).toMatchObject({ what: "packets", real: 2 * one.packets, simulated: one.packets });
  expect(ping).toMatchObject({ what: "ping", real: one.messages["ping"], deviation: 0 });
});

test("a run on sockets can be stopped", async () => {
  const controller = new AbortController();
  // Real time: the scenario takes half a minute, and may be stopped at any moment of it.
  setTimeout(() => controller.abort(), 300);
  expect(await runOnSockets(SCENARIO, controller.signal)).toBeUndefined();
});

import { expect, test } from "vitest";
import { Sfc32 } from "../../hearsay/src/core/kernel/index.ts";
import * as sim from "./index.ts";

/** Each call gets its options with one further, unknown name. */
const CALLS: Record<string, (unknown: object) => unknown> = {
  VirtualCluster: (unknown) => new sim.VirtualCluster(unknown),
  "VirtualCluster.network": (network) => new sim.VirtualCluster({ network }),
  "VirtualCluster.run": (unknown) => new sim.VirtualCluster().run(() => {}, unknown),
  "VirtualCluster.until": (unknown) => new sim.VirtualCluster().until(() => true, unknown),
  World: (unknown) => new sim.World({ seed: 1, ...unknown }),
  "World.trace": (unknown) => new sim.World({ seed: 1, trace: { write() {}, ...unknown } }),
  "World.add": (unknown) => new sim.World({ seed: 1 }).add("a", { tenants: () => [], ...unknown }),
  Cluster: (unknown) => new sim.Cluster({ seed: 1, ...unknown }),
  Crowd: (unknown) => new sim.Crowd({ seed: 1, size: 1, tenants: () => [], ...unknown }),
  Network: (unknown) => new sim.Network(new Sfc32(1), unknown),
  runScenario: (unknown) => sim.runScenario("cluster a", unknown),
  "Scenario.add": (unknown) => sim.scenario().cluster("a").add("b", unknown),
  "Scenario.restart": (unknown) => sim.scenario().cluster("a").restart("a", unknown),
  "Scenario.play": (unknown) => sim.scenario().cluster("a").play(unknown),
  runTrial: (unknown) => sim.runTrial(unknown, "cluster a"),
  runCampaign: (unknown) => sim.runCampaign(() => ({}), { seeds: 1, ...unknown }),
  planTrial: (unknown) => sim.planTrial(1, unknown),
  planOf: (unknown) => sim.planOf(1, unknown),
  planSeed: (unknown) => sim.planSeed(1, unknown),
  runCampaignSeed: (unknown) => sim.runCampaignSeed(1, { nodes: [2, 3], ...unknown }),
  checkStory: (unknown) => sim.checkStory("cluster a", unknown),
  shrinkScenario: (unknown) => sim.shrinkScenario("", () => true, unknown),
};

test.each(Object.entries(CALLS))("%s refuses an unknown option", async (_, call) => {
  await expect(async () => call({ colour: 1 })).rejects.toMatchObject({
    code: "ERR_OPTION",
    message: expect.stringContaining("colour: there is no such option"),
  });
});

test("the error suggests the nearest name", () => {
  expect(() => new sim.VirtualCluster({ network: { latency: 5 } as object })).toThrow(
    "network.latency: there is no such option; did you mean latencyMs?",
  );
});

test("the settings of a scenario's cluster are checked with its command", () => {
  expect(() => sim.scenario().cluster("a", { colour: 1 }).play()).toThrow("colour");
});

test("a trial of a class may have other fields", async () => {
  class Counted {
    checks = 0;
    check(): void {
      this.checks++;
    }
  }
  const trial = new Counted();
  await sim.runTrial(trial, "cluster a");
  expect(trial.checks).toBe(1);
});

test("a trial with the option globals runs its programs in virtual time", async () => {
  const real = Date;
  const years: number[] = [];
  const program = (): number => years.push(new Date().getUTCFullYear());
  await sim.runTrial({ globals: true, program }, "cluster a b");
  expect(years).toEqual([2023, 2023]);
  expect(Date).toBe(real);
});

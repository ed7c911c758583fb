/** One runner means one also without a policy, with `node.join()`, and with rings that are opened late. */
import { expect, test } from "vitest";
import { SEED, seeds, sized } from "../../../../scripts/gate.mjs";
import type { Setup } from "../test/agreement/setup.ts";
import { AgreementTrial } from "../test/agreement/trial.ts";
import type { Tally } from "../test/agreement/trial.ts";
import { usageOf, usagePlanOf, USAGES, usageSetupOf } from "../test/agreement/usages.ts";
import { runCampaign } from "./program-campaign.ts";
import { runTrial } from "./trial.ts";

const DAY_MS = 86_400_000;

test(
  "no usage of the API leads to a second holder, and all work continues after the faults",
  async () => {
    const count = seeds(2, 300).length;
    const tally: Tally = {};
    const setupOf = (seed: number): Setup => usageSetupOf(seed, [3, sized(4, 7)]);
    const plan = (seed: number): string => usagePlanOf(setupOf(seed));
    const options = { seeds: count, firstSeed: SEED, maxTries: 40, plan };
    const make = (seed: number): AgreementTrial => new AgreementTrial(setupOf(seed), tally);
    const { faults } = await runCampaign(make, options);
    process.stdout.write(`agreement, usages: ${JSON.stringify(tally)}\n`);
    if (count < USAGES.length) return;
    for (const name of ["open", "remove"]) expect(faults[name], name).toBeGreaterThan(0);
    expect(tally["ticks"]).toBeGreaterThan(count);
    if (count >= 200) expect(tally["no loss permitted: default"]).toBeGreaterThan(count / 20);
  },
  DAY_MS,
);

// Each of these histories once had two holders, repeated a tick, or lost an update.
test.each([
  ["a default job runs once in a partition", "defaultFaults", 55],
  ["a first node that the others have joined restarts into their ring", "join", 37],
  ["the youngest voter calls a seed that restarts on its side of a partition", "join", 1_190_142],
  ["a long partition before the first use leaves one ring", "partition", 66],
  ["a new instance makes no quorum of a side that has not used the ring", "partition", 17],
  ["a new instance waits for the suspects of the seed that it has joined", "partition", 766],
  ["an instance that joins before the first verdict breaks no tie", "partition", 927],
  ["a minority starts no ring while the partition heals", "partition", 2061],
  ["members that have returned after forceLeave count in a partition", "removal", 46],
  ["a late opener keeps the updates on the disks of restarting voters", "restart", 61],
  ["a late opener that has got the map still waits for those disks", "restart", 75],
  ["a voter that has lost the ring's tags names the missing voters", "defaultFaults", 2_301_488],
  ["no tick repeats if a deployment ends a ring that is opened on first use", "restart", 47],
])("%s", async (_, usage, seed) => {
  expect(usageOf(seed)).toBe(usage);
  const setup = usageSetupOf(seed, [3, 7]);
  const report = await runTrial(new AgreementTrial(setup, {}), usagePlanOf(setup));
  expect(report).not.toHaveProperty("error");
});

test.for([
  ["two rings meet, and the commit of one was missed", 6_410_174],
  ["the only member with a job's tags is degraded", 7_400_049],
  ["two restarted nodes have heard only of another ring", 8_200_775],
] as const)("a history passes in which %s", async ([, seed]) => {
  const setup = usageSetupOf(seed, [3, 7]);
  const report = await runTrial(new AgreementTrial(setup, {}), usagePlanOf(setup));
  expect(report).not.toHaveProperty("error");
});

/** With seeds and fixed lists, restarts leave one holder, except in the case that the manual states. */
import { afterEach, describe, expect, test, vi } from "vitest";
import { SEED, seeds, sized } from "../../../../scripts/gate.mjs";
import { AgreementProtocol } from "../../../hearsay/src/coordination/agreement/protocol/index.ts";
import { SeedList } from "../../../hearsay/src/coordination/agreement/protocol/seed-list.ts";
import { HearsayNode } from "../../../hearsay/src/node/node.ts";
import { Fleet } from "../test/agreement/fleet.ts";
import { startSetupOf } from "../test/agreement/setup.ts";
import type { Setup, Start } from "../test/agreement/setup.ts";
import { startPlanOf } from "../test/agreement/start-plan.ts";
import { AgreementTrial } from "../test/agreement/trial.ts";
import type { Tally } from "../test/agreement/trial.ts";
import { runCampaign } from "./program-campaign.ts";
import { runTrial } from "./trial.ts";

const DAY_MS = 86_400_000;

const ONE_SEED: Start = { by: "seeds", count: 1, retired: 0 };
const NO_SEEDS: Start = { ...ONE_SEED, by: "firstNode" };
const HIDDEN_RESTART = "partition n1 | n2 n3;restart n1;run 9s;repair";

/** Plays faults with the policy `"majority"`. `verdict` is what the checkers say. */
async function play(nodes: number, start: Start, faults: string, own: Partial<Setup> = {}) {
  const plain = { policy: "majority", latencyMs: [1, 5], hasMap: false, hasDisks: false } as const;
  const setup = { ...startSetupOf(1, [nodes, nodes]), ...plain, start, ...own };
  const plan = `cluster n1..n${nodes} seed=${setup.seed};bootstrap;run 2500ms;${faults};calm;revive`;
  const tally: Tally = {};
  const report = await runTrial(new AgreementTrial(setup, tally), plan.replaceAll(";", "\n"));
  return { verdict: "error" in report ? String(report.error) : "right", tally };
}

afterEach(() => void vi.restoreAllMocks());

test(
  "restarts of seeds leave one holder, or a second ring of the stated case is reported",
  async () => {
    const count = seeds(3, 300).length;
    const tally: Tally = {};
    const setupOf = (seed: number): Setup => startSetupOf(seed, [3, sized(4, 7)]);
    const plan = (seed: number): string => startPlanOf(setupOf(seed));
    const options = { seeds: count, firstSeed: SEED, maxTries: 40, plan };
    await runCampaign((seed) => new AgreementTrial(setupOf(seed), tally), options);
    process.stdout.write(`agreement, starts: ${JSON.stringify(tally)}\n`);
    expect(tally["acquire"]).toBeGreaterThan(count);
    if (count < 200) return;
    for (const name of ["unreached", "meetings", "outnumbered"]) {
      expect(tally[name], name).toBeGreaterThan(0);
    }
    expect(tally["no loss permitted: majority"]).toBeGreaterThan(count / 10);
  },
  DAY_MS,
);

// Each of these histories once had two holders.
test.each<[string, number, Start, string, Partial<Setup>]>([
  [
    "both seeds close, and start at once on empty disks",
    4,
    { ...ONE_SEED, count: 2 },
    "close n1 n2;run 0ms;reinstall n1 n2;run 7s",
    { seed: 17, latencyMs: [10, 90], hasDisks: true },
  ],
  [
    "the three seeds, which are the oldest voters, crash and start at once",
    5,
    { by: "seeds", count: 3, retired: 1 },
    "kill n1 n2 n3;run 0ms;restart n1 n2 n3;run 7s",
    { seed: 13, latencyMs: [10, 90], hasMap: true },
  ],
  ["the only seed returns after 20 s", 3, ONE_SEED, "close n1;run 20s;restart n1;run 7s", {}],
  [
    "a minority restarts during a partition, and its list names the majority",
    5,
    { by: "list", count: 5, retired: 0 },
    "partition n1 n2 n3 | n4 n5;restart n4 n5;run 38s;repair",
    {},
  ],
])("no second ring starts if %s", async (_, nodes, start, faults, own) => {
  const { verdict, tally } = await play(nodes, start, faults, own);
  expect(verdict).toBe("right");
  expect(tally).not.toHaveProperty("unreached");
});

test.each([
  ["the only seed", ONE_SEED],
  ["a first node without seeds", NO_SEEDS],
])("the second ring of %s behind a partition is reported when the rings meet", async (_, start) => {
  const { verdict, tally } = await play(3, start, HIDDEN_RESTART);
  expect(verdict).toBe("right");
  expect(tally).toMatchObject({ unreached: 1, meetings: 2 });
});

test("a seed that restarts while the other seed is down joins the ring", async () => {
  const faults = "kill n2;retire n2;run 10s;restart n1;run 1s";
  expect((await play(5, { ...ONE_SEED, count: 2 }, faults)).verdict).toBe("right");
});

test("seeds that a voter has reached start no second ring in a later partition", async () => {
  const faults = "close n1 n2;run 3s;restart n1 n2;run 500ms;partition n1 n2 | n3;run 8s;repair";
  const own = { seed: 3021, latencyMs: [10, 90] } as const;
  expect((await play(3, { ...ONE_SEED, count: 2 }, faults, own)).verdict).toBe("right");
});

test("a fellow starter that joins the ring behind a partition is no voter's call", async () => {
  const faults =
    "run 2500ms;leave n1 n2 n3;run 8s;restart n1 n2 n3;run 500ms;partition n1 n2 | n3 n4;run 8s;repair";
  const own = { seed: 100_113, latencyMs: [10, 90] } as const;
  const { verdict, tally } = await play(4, { ...ONE_SEED, count: 3 }, faults, own);
  expect([verdict, tally["unreached"]]).toEqual(["right", 1]);
});

test.for([
  { seed: 200_097, how: "their close has timed out" },
  { seed: 300_127, how: "they were killed while they closed" },
  { seed: 300_708, how: "another ring of theirs starts twice" },
])("restarted instances continue a ring from their disks if $how", async ({ seed }) => {
  const setup = startSetupOf(seed, [3, 7]);
  const report = await runTrial(new AgreementTrial(setup, {}), startPlanOf(setup));
  expect(report).not.toHaveProperty("error");
});

test("tokens grow across a long halt, a recovery and a restart of all instances", async () => {
  const setup = startSetupOf(500_183, [3, 7]);
  const report = await runTrial(new AgreementTrial(setup, {}), startPlanOf(setup));
  expect(report).not.toHaveProperty("error");
});

test.for([510_171, 510_288])(
  "no meeting is reported if the only survivor never had the first ring (seed %i)",
  async (seed) => {
    const setup = startSetupOf(seed, [3, 7]);
    const tally: Tally = {};
    const report = await runTrial(new AgreementTrial(setup, tally), startPlanOf(setup));
    expect(report).not.toHaveProperty("error");
    expect(tally).toMatchObject({ unreached: 1, allGone: 1, forgot: 1 });
  },
);

test("a survivor that has yielded and reported it owes no second report", async () => {
  const setup = startSetupOf(510_449, [3, 7]);
  const report = await runTrial(new AgreementTrial(setup, {}), startPlanOf(setup));
  expect(report).not.toHaveProperty("error");
});

test("a first ring starts once if a seed restarts on one side of a partition", async () => {
  const setup = startSetupOf(510_345, [3, 7]);
  const report = await runTrial(new AgreementTrial(setup, {}), startPlanOf(setup));
  expect(report).not.toHaveProperty("error");
});

test("a new ring halts beside as many silent addresses as members, until they are removed", async () => {
  const { verdict, tally } = await play(3, { ...ONE_SEED, retired: 3 }, "run 0ms");
  expect(verdict).toBe("right");
  expect(tally["outnumbered"]).toBe(1);
});

test.for([500_362, 500_384])(
  "members that yield to other candidates also name the silent addresses (seed %i)",
  async (seed) => {
    const setup = startSetupOf(seed, [3, 7]);
    const report = await runTrial(new AgreementTrial(setup, {}), startPlanOf(setup));
    expect(report).not.toHaveProperty("error");
  },
);

describe("a planted fault is found:", () => {
  /** Changes the seeds that nodes get, without the knowledge of the checkers. */
  function changeSeeds(change: (given: readonly string[], fleet: Fleet) => string[]): void {
    const { options } = Fleet.prototype;
    vi.spyOn(Fleet.prototype, "options").mockImplementation(function (this: Fleet, name) {
      return { ...options.call(this, name), seeds: change(this.addressesOf(name), this) };
    });
  }

  test("a hidden seed does not wait", async () => {
    vi.spyOn(SeedList.prototype, "startWait").mockImplementation(function (this: SeedList, since) {
      this.waitEndsAt = since;
    });
    expect((await play(3, ONE_SEED, HIDDEN_RESTART)).verdict).toMatch(/two (?:own|act)/u);
  });

  test("a hidden seed ignores a silent seed", async () => {
    changeSeeds((given, fleet) => (fleet.hasKilled ? ["n1"] : [...given]));
    const { verdict } = await play(3, { ...ONE_SEED, count: 2 }, HIDDEN_RESTART);
    expect(verdict).toMatch(/two (?:own|act)/u);
  });

  test("two of the first ring act beside a second ring", async () => {
    vi.spyOn(AgreementProtocol.prototype, "mayAct").mockReturnValue(true);
    const faults = "isolate n1;run 5s;restart n1;run 2s;partition n1 | n2 | n3 n4 n5;run 9s";
    expect((await play(5, NO_SEEDS, faults)).verdict).toMatch(
      /two own key-\d+: n[2-5] and n[2-5]/u,
    );
  });

  test("the meeting of two rings is not reported", async () => {
    const { on } = HearsayNode.prototype;
    vi.spyOn(HearsayNode.prototype, "on").mockImplementation(function (
      this: HearsayNode,
      type,
      listener,
    ) {
      const filtered = (event: never): void => {
        const { error } = event as { error?: { code?: string } };
        if (error?.code !== "ERR_MEMORY_LOST") listener(event);
      };
      return on.call(this, type, filtered as never);
    });
    expect((await play(3, ONE_SEED, HIDDEN_RESTART)).verdict).toContain("nobody reports");
  });

  test("a new ring halts although its members outnumber the silent addresses", async () => {
    changeSeeds((given) => [...given, "10.98.0.1:7946"]);
    const { verdict } = await play(3, { ...ONE_SEED, retired: 2 }, "run 0ms");
    expect(verdict).toContain("no job runs");
  });
});

test("a new instance whose seeds are replaced during its wait finds the running ring", async () => {
  const setup = startSetupOf(6_300_580, [3, 7]);
  const plan = startPlanOf(setup);
  expect(plan).toContain("restart n1 n2 n4\nrun 1000ms\nclose n1 n2\nrun 1000ms\nreinstall n1 n2");
  expect(await runTrial(new AgreementTrial(setup, {}), plan)).not.toHaveProperty("error");
});

test("a restarted seed that has heard only of another ring starts no second ring", async () => {
  const setup = startSetupOf(7_600_289, [3, 7]);
  const plan = startPlanOf(setup);
  expect(plan).toContain("restart n1\nrun 500ms\ncut n2 n3 -> n1");
  expect(await runTrial(new AgreementTrial(setup, {}), plan)).not.toHaveProperty("error");
});

/**
 * A real application through every kind of deployment. `HEARSAY_SEEDS=5000 npm test -- deployment-campaign` runs
 * more seeds.
 * @see docs/campaigns.md
 */
import { fileURLToPath } from "node:url";
import { VirtualCluster, VirtualDatabase } from "hearsay/sim";
import type { VirtualInstance } from "hearsay/sim";
import { expect, test } from "vitest";
import { isNightly, SEED, seeds, sized } from "../../../../../scripts/gate.mjs";
import { runSeeds } from "../../../../simulator/src/campaign/runner.ts";
import type { CampaignSubject } from "../../../../simulator/src/campaign/runner.ts";
import { runAsync } from "../../../../simulator/src/campaign/steps.ts";
import { DatabaseFaults } from "./database-faults.ts";
import { History, Life, ms } from "./history.ts";
import { DATABASE_FAULTS, DATABASE_ROUND, databasePlanOf } from "./plan.ts";
import { CELLS, describePlan, ENDS, KINDS, LARGE_EVERY, planOf, ROUND } from "./plan.ts";
import { STAGGERED_ROUND, staggeredPlanOf } from "./plan.ts";
import type { Cell, Plan } from "./plan.ts";
import { runDeployment } from "./trial.ts";
import type { Report } from "./trial.ts";

const COLUMNS = {
  "in memory": { plans: planOf, round: ROUND, nightly: 500 },
  "with a database": { plans: databasePlanOf, round: DATABASE_ROUND, nightly: 100 },
  "after staggered partitions": { plans: staggeredPlanOf, round: STAGGERED_ROUND, nightly: 30 },
};

type Column = keyof typeof COLUMNS;

async function expectToPass(
  column: Column,
  firstSeed: number,
  fixed: Partial<Plan> = {},
): Promise<void> {
  const plans = (seed: number): Plan => ({ ...COLUMNS[column].plans(seed), ...fixed });
  const subject: CampaignSubject<Report> = {
    plan: (seed) => describePlan(plans(seed)),
    run: (_, seed) => runDeployment(plans(seed), seed),
    failureOf: ({ violations }) => [...violations.keys()][0],
  };
  const { seed, report } = await runAsync(runSeeds(subject, { firstSeed, seeds: 1, maxTries: 0 }));
  const violations = [...report.violations].map((violation) => violation.join(": "));
  const faults = report.history.faults.map(
    ({ kind, from, to }) => `${kind} from ${ms(from)} to ${ms(to)}`,
  );
  const again = `HEARSAY_NIGHTLY=${seed} HEARSAY_SEEDS=1 npm test -- deployment-campaign -t "hold ${column}"`;
  const lines = [
    `seed ${seed}: ${subject.plan(seed)}`,
    ...violations,
    again,
    ...faults,
    report.story,
  ];
  expect(subject.failureOf(report), lines.join("\n")).toBeUndefined();
}

const rounds = Object.entries(COLUMNS).flatMap(([column, { round, nightly }]) => {
  const { length } = seeds(round, nightly);
  return Array.from({ length: Math.ceil(length / round) }, (_, i) => {
    return [column as Column, SEED + i * round, Math.min(round, length - i * round)] as const;
  });
});

/** The gate ends 3 instances in every way, and 1, 2 or 5 instances in one way each, which varies with the deployment. */
function isInGate({ kind, end, size }: Cell): boolean {
  return size === 3 || size === [1, 2, 5][(KINDS.indexOf(kind) + ENDS.indexOf(end)) % ENDS.length];
}

test.each(rounds)(
  "the guarantees hold %s in the round from seed %i",
  async (column, first, count) => {
    const isWhole = isNightly || "HEARSAY_SEEDS" in process.env || column !== "in memory";
    for (let seed = first; seed < first + count; seed++) {
      if (isWhole || isInGate(planOf(seed))) await expectToPass(column, seed);
    }
  },
);

test("presence waits for a member whose session was replaced", () =>
  expectToPass("in memory", 3894, { policy: "all" }));

test.each([576_280_028, 576_280_110])(
  "a failed login that commits late undoes no logout: seed %i",
  (seed) => expectToPass("with a database", seed),
);

test("an instance that has started during an outage is found soon after it", () =>
  expectToPass("with a database", 176_790_398));

test.each(DATABASE_FAULTS)(
  "episodes of %s fail or delay writes, and nothing else does",
  async (kind) => {
    const cluster = new VirtualCluster();
    const database = new VirtualDatabase(cluster);
    const history = new History({ ...databasePlanOf(1), database: [kind] });
    history.lives.push(new Life({ name: "a" } as VirtualInstance));
    await cluster.form(["a"]);
    const { rows } = database.client("a").connect(undefined);
    const writes: { from: number; isPrompt: boolean }[] = [];
    new DatabaseFaults(cluster, database, history).start();
    while (history.faults.length < 10) {
      const write = { from: cluster.now(), isPrompt: false };
      writes.push(write);
      rows.write([]).then(
        () => (write.isPrompt = cluster.now() < write.from + 10),
        () => {},
      );
      await cluster.sleep(500);
    }
    const hit = writes.filter(({ isPrompt }) => !isPrompt);
    expect(hit.length).toBeGreaterThan(0);
    expect(hit.filter(({ from }) => !history.isFaulty(from, from + 10))).toEqual([]);
  },
);

test("a newcomer reports the loss of a ring that it had only seen", () =>
  expectToPass("in memory", 2007, { policy: "all" }));

test("many instances keep them too", async () => {
  const cell = { kind: "node drain", end: "sigterm", size: sized(12, 30) } as const;
  const { violations } = await runDeployment(
    { ...cell, start: "together", discovery: "prompt", reportsExits: true, policy: "all" },
    SEED,
  );
  expect([...violations]).toEqual([]);
});

test("a seed always gives the same run", async () => {
  const run = () => runDeployment(planOf(1, { kind: "rolling", end: "sigterm", size: 2 }), 1);
  const [first, second] = [await run(), await run()];
  expect(second.story).toBe(first.story);
  expect(second.history.writes.map(({ key }) => key)).toEqual(
    first.history.writes.map(({ key }) => key),
  );
});

test("the seeds reach every cell", () => {
  const name = ({ kind, end, size }: Cell) => `${kind} ${end} ${size}`;
  const reached = Array.from({ length: 40 * LARGE_EVERY }, (_, i) => name(planOf(SEED + i)));
  expect(new Set(reached)).toEqual(new Set(CELLS.map(name)));
  const row = ({ kind, size }: Cell) => `${kind} ${size}`;
  const withDatabase = reached.map((_, i) => row(databasePlanOf(SEED + i)));
  expect(new Set(withDatabase)).toEqual(new Set(CELLS.map(row)));
});

test("the table in the manual is up to date", async () => {
  const rows = KINDS.map((kind) => {
    const sizes = new Set(CELLS.filter((cell) => cell.kind === kind).map(({ size }) => size));
    return `| ${[kind, [...sizes].join(", "), ...ENDS.map(() => "ok"), "ok"].join(" | ")} |`;
  });
  const page = `<!-- Generated by \`npm test -- deployment-campaign -t table -u\`. -->

# Results of the deployment campaign

The [deployment campaign](../campaigns.md#deployments) runs an application without disks. "ok" means that no checker has failed and no operator was needed, with any way of starting and any kind of discovery. The gate runs each cell with 3 instances, and with one of 1, 2 and 5 instances. The nightly run has 500 fresh seeds, one of which has 20 or 30 instances.

| deployment | instances | \`close()\` | SIGTERM, 1.6 s of grace | SIGKILL | with a database |
| --- | --- | --- | --- | --- | --- |
${rows.join("\n")}

Each run with a database also kills all instances at once, and stops instances in any of the three ways. Meanwhile the database has random faults: ${DATABASE_FAULTS.join(", ")}. No acknowledged write or login is lost, no deleted key returns, and no number or tick repeats. In this column, the gate runs each deployment once, and the nightly run has 100 fresh seeds.

Without a database, data survives while one instance is serving. After Recreate, scaling to zero, and any other moment without a serving instance, maps and sessions can start from empty and a tick can run again.
`;
  const file = new URL("../../../../../docs/results/deployments.md", import.meta.url);
  await expect(page).toMatchFileSnapshot(fileURLToPath(file));
});

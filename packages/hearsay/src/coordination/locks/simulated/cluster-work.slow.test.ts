/** Any member shows the jobs, locks and rings of the cluster, and the jobs that keep failing. */
import { expect, test } from "vitest";
import { diagnose } from "../../../cluster/diagnosis/api/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const MAJORITY = { policy: "majority" } as const;
const seconds = (count: number): unknown => expect.closeTo(1000 * count, -3);

function fail(): never {
  throw new Error("no route");
}

async function start() {
  const cluster = new VirtualCluster({ seed: 1 });
  const [agent, a, b, c] = await cluster.form(["agent", "a", "b", "c"], {}, (node) => {
    node.on("trouble", () => {});
  });
  return { cluster, agent, a, b, c, work: () => cluster.run(() => agent.work()) };
}

test("a member without rings shows who holds what, for how long, and who waits", async () => {
  const { cluster, agent, a, b, c, work } = await start();
  const job = b.single("mail", () => {}, MAJORITY);
  await cluster.until(() => job.isHere);
  a.single("mail", () => {}, MAJORITY);
  const startedAt = cluster.now();
  const held = await cluster.run(() => b.acquireLock("invoices", MAJORITY));
  const next = c.acquireLock("invoices", MAJORITY);
  await cluster.sleep("20s");
  const waits = [1, 2].map(() => a.lock("invoices", () => {}, MAJORITY));
  cluster.stepClock("b", "2h");
  await cluster.sleep("10s");
  expect(agent.stats().requests).toMatchObject({ made: 0, received: 0 });
  const [shown] = await cluster.run(() => Promise.all([agent.work(), agent.work()]));
  expect(agent.stats().requests.made).toBe(3);
  const waiting = [
    { member: "c", calls: 1, forMs: seconds(30) },
    { member: "a", calls: 2, forMs: seconds(10) },
  ];
  expect(shown).toMatchObject({
    jobs: [
      {
        name: "mail",
        runner: "b",
        heldMs: seconds((cluster.now() - startedAt) / 1000),
        waiting: ["a"],
      },
    ],
    locks: [{ name: "invoices", ring: "hearsay.locks", holder: "b", heldMs: seconds(30), waiting }],
    rings: [
      { name: "hearsay.locks" },
      { name: "mail", coordinator: "b", seenBy: "b", haltedAt: [] },
    ],
    unanswered: [],
    truncated: [],
  });
  const second = await cluster.run(() => held.release().then(() => next));
  expect((await work()).locks).toMatchObject([{ holder: "c", heldMs: seconds(0) }]);
  await cluster.run(() => Promise.all([second.release(), ...waits]));
  expect((await work()).locks).toEqual([]);
});

test("members that are silent, answer nonsense or take no requests are named", async () => {
  const { cluster, a, b, work } = await start();
  await cluster.launch({ name: "d", seeds: ["agent"], requests: false });
  a.ring("orders", { policy: { quorum: 3 } });
  b.handle("hearsay.work", () => ({ jobs: [null], locks: [], rings: [], isTruncated: false }));
  await cluster.sleep("5s");
  cluster.links.isolate(["c"]);
  expect(await work()).toMatchObject({
    rings: [{ name: "orders", haltedAt: ["a"], halt: { cure: expect.any(String) } }],
    unanswered: [
      { member: "b", reason: "malformed answer" },
      { member: "c", reason: "no answer (ERR_TIMEOUT)" },
      { member: "d", reason: "requests are turned off" },
    ],
  });
});

test("long lists are truncated, and keep the oldest lock", async () => {
  const { cluster, a, work } = await start();
  await cluster.run(() => a.acquireLock("stuck", MAJORITY));
  await cluster.sleep("1s");
  for (let i = 0; i < 2100; i++) a.acquireLock(`row ${i}`).catch(() => {});
  const [remote, own] = [await work(), await cluster.run(() => a.work())];
  expect(JSON.stringify(remote.locks).length).toBeLessThan(100_000);
  expect(own.locks).toHaveLength(2048);
  for (const { locks, truncated } of [remote, own]) {
    expect([locks.at(-1)?.name, truncated]).toEqual(["stuck", ["a"]]);
  }
});

test("a job is failing from its third error until a run returns, also for another member's doctor", async () => {
  const { cluster, agent, a, work } = await start();
  const findings = async () => {
    const reports = await cluster.run(() => Promise.all([agent.examine(), a.examine()]));
    expect(reports[0].failingJobs?.length).toBe(reports[1].failingJobs?.length);
    return diagnose({ reports, silent: [] });
  };
  let run: () => void = fail;
  a.single("mail", () => run());
  for (const count of [1, 2, 3]) {
    await cluster.until(() => a.jobs()[0]?.failure?.count === count);
    expect(a.stats().jobs.failing).toBe(Number(count === 3));
  }
  expect(await findings()).toMatchObject([
    { code: "job-failing", about: ["a"], sentence: expect.stringMatching(/mail .* "no route"/u) },
  ]);
  const failure = { member: "a", message: "no route", isFailing: true };
  expect((await work()).jobs).toMatchObject([{ runner: "a", failure }]);
  await cluster.run(() => new Promise<void>((resolve) => (run = resolve)));
  expect(await findings()).toEqual([]);
  expect((await work()).jobs).toMatchObject([{ failure: { ...failure, isFailing: false } }]);
});

test.each([
  [0, 60],
  [130, 260],
  [500, 600],
])(
  "a job that fails after %i s has recovered when it has run for %i s",
  async (failsAfter, recoversAfter) => {
    const cluster = new VirtualCluster({ seed: 1 });
    const node = await cluster.launch({ name: "a" });
    node.on("trouble", () => {});
    let runs = 0;
    node.single("mail", async () => {
      await cluster.sleep(1000 * (++runs === 4 ? recoversAfter + 5 : failsAfter));
      throw new Error("x".repeat(10_000));
    });
    const failure = () => node.jobs()[0]?.failure;
    await cluster.until(() => runs === 4, { within: "1h" });
    await cluster.sleep(1000 * (recoversAfter - 1));
    expect(failure()).toMatchObject({ isFailing: true, count: 3, message: "x".repeat(500) });
    await cluster.sleep("2s");
    expect(failure()?.isFailing).toBe(false);
    await cluster.until(() => failure()?.count === 1, { within: "10s" });
  },
);

test("a job that has left a member is no longer failing there", async () => {
  const { cluster, a, b, work } = await start();
  const tags = { role: "mailer" };
  await cluster.run(() => Promise.all([a.setTags(tags), b.setTags(tags)]));
  a.single("mail", fail, { tags });
  await cluster.until(() => a.stats().jobs.failing === 1);
  const other = b.single("mail", () => {}, { tags });
  await cluster.run(() => a.setTags({}));
  await cluster.until(() => other.isHere);
  expect((await work()).jobs).toMatchObject([
    { runner: "b", failure: { member: "a", isFailing: false } },
  ]);
});

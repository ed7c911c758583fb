/** A job whose function ignores its aborted signal. */
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import type { HearsayNode } from "../../../entry/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

/** The job runs on `a`, where it returns only after `finish`. `b` waits for the job. */
async function start() {
  const cluster = new VirtualCluster({ seed: 1 });
  onTestFinished(() => cluster.close());
  const database = new VirtualDatabase(cluster);
  const [starts, reports]: [string[], string[]] = [[], []];
  const end = new AbortController();
  const [a, b] = await cluster.run(() =>
    cluster.form(["a", "b"], { database, tags: { role: "worker" } }, (node) => {
      node.on("trouble", ({ error }) => {
        if (error.message.includes("has not returned")) reports.push(error.code);
      });
    }),
  );
  const open = (node: HearsayNode) =>
    node.single(
      "report",
      ({ signal }) => once(starts.push(node.name) === 1 ? end.signal : signal, "abort"),
      { tags: { role: "worker" } },
    );
  const job = open(a);
  await cluster.until(() => job.isHere);
  const other = open(b);
  await cluster.until(() => other.runner === "a");
  return { cluster, database, a, job, other, starts, reports, finish: () => end.abort() };
}

test.for(["is stopped", "loses its tags"])(
  "a job that %s is reported, and moves only when its function returns",
  async (how) => {
    const { cluster, a, job, starts, reports, finish } = await start();
    await cluster.run(() => (how === "is stopped" ? job.stop() : a.setTags({})));
    await cluster.sleep("30s");
    expect([starts, reports]).toEqual([["a"], ["ERR_TIMEOUT"]]);
    finish();
    await cluster.sleep("1s");
    expect(starts).toEqual(["a", "b"]);
  },
);

test("after an outage of the database, a job starts again only when its function returns", async () => {
  const { cluster, database, starts, finish } = await start();
  database.isDown = true;
  await cluster.sleep("8s");
  database.mend();
  await cluster.sleep("20s");
  expect(starts).toEqual(["a"]);
  finish();
  await cluster.sleep("1s");
  expect(starts).toHaveLength(2);
});

test("a stuck job moves when its node is unreachable, and does not return to that node", async () => {
  const { cluster, database, job, other, starts, finish } = await start();
  cluster.partition(["a"], ["b"]);
  database.cutOff.add("a");
  await cluster.until(() => other.isHere);
  database.mend();
  cluster.repair();
  await cluster.until(() => job.runner === "b");
  await cluster.run(() => other.stop());
  await cluster.sleep("5s");
  expect([starts, job.runner]).toEqual([["a", "b"], undefined]);
  finish();
  await cluster.until(() => starts.length === 3);
});

test.for([
  ["close", 8000],
  ["leave", 13_000],
  ["stop", 13_000],
] as const)("%s() abandons a stuck job within %i ms", async ([method, limitMs]) => {
  const { cluster, a, other } = await start();
  const calledAt = cluster.now();
  await cluster.run(async () => void (await a[method]()));
  expect(cluster.now() - calledAt).toBeLessThan(limitMs);
  await cluster.until(() => other.isHere);
});

test("a node that stops does not wait again for a job that is already overdue", async () => {
  const { cluster, a, job } = await start();
  await cluster.run(() => job.stop());
  const calledAt = cluster.now();
  await cluster.run(() => job.stop().then(() => a.stop()));
  expect(cluster.now() - calledAt).toBeLessThan(3000);
});

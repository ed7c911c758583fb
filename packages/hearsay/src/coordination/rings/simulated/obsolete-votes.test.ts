/**
 * Which vote files a node deletes, and when.
 * @module
 */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const MAJORITY = { policy: "majority" } as const;

async function start(...names: string[]) {
  const cluster = new VirtualCluster({ seed: 1 });
  // Rare probes and gossip make the waits cheap.
  const membership = { probeIntervalMs: 10_000, gossipIntervalMs: 5000 };
  await cluster.form(names, { membership, maps: { snapshots: "data" } });
  const hasVotes = (name: string): boolean =>
    cluster.disk(name).files.some((file) => file.includes("ring"));
  /** Moves the wall clocks, waits for a sweep, and returns the nodes that still have a vote file. */
  const keptAfter = async (time: string): Promise<string[]> => {
    for (const node of cluster.nodes) cluster.stepClock(node, time);
    await cluster.sleep("11m");
    return names.filter(hasVotes);
  };
  const tokens: number[] = [];
  const startJob = (node: HearsayNode) =>
    node.single(
      "import",
      ({ token, signal }) => {
        tokens.push(token);
        return new Promise((end) => signal.addEventListener("abort", end));
      },
      MAJORITY,
    );
  /** Runs a job on all nodes, and returns a function that stops it on some of them. */
  const runJob = async () => {
    const jobs = new Map(cluster.nodes.map((node) => [node.name, startJob(node)]));
    await cluster.sleep("30s");
    return async (...some: string[]): Promise<void> => {
      await cluster.run(() => Promise.all(some.map((name) => jobs.get(name)?.stop())));
      await cluster.sleep("30s");
    };
  };
  return { cluster, keptAfter, runJob, tokens };
}

test("the files of a job are deleted when its last member has stopped it", async () => {
  const { keptAfter, runJob } = await start("a", "b", "c");
  const stop = await runJob();
  await stop("a");
  expect(await keptAfter("2h")).toEqual(["a", "b", "c"]);
  await stop("b", "c");
  expect(await keptAfter("2h")).toEqual([]);
});

test("a file outlives its last token by an hour, also across a restart", async () => {
  const { cluster, keptAfter, runJob, tokens } = await start("a");
  const stop = await runJob();
  await stop("a");
  await cluster.restart("a");
  expect(await keptAfter("45m")).toEqual(["a"]);
  expect(await keptAfter("5m")).toEqual([]);
  await runJob();
  expect(tokens[1]).toBeGreaterThan(tokens[0]!);
});

test("the file of a crashed voter is kept", async () => {
  const { cluster, keptAfter, runJob } = await start("a");
  const stop = await runJob();
  await stop("a");
  await runJob();
  await cluster.kill("a");
  await cluster.restart("a");
  expect(await keptAfter("2h")).toEqual(["a"]);
});

test("the files are kept for a voter that is away", async () => {
  const { cluster, keptAfter, runJob, tokens } = await start("a", "b", "c", "d");
  const stop = await runJob();
  await cluster.kill("d");
  await cluster.sleep("3m");
  await stop("a", "b", "c");
  expect(await keptAfter("2h")).toEqual(["a", "b", "c", "d"]);
  const last = Math.max(...tokens);
  await cluster.restart("d");
  await runJob();
  await cluster.sleep("3m");
  expect(tokens.at(-1)).toBeGreaterThan(last);
});

test("a file that remembers a tick is kept", async () => {
  const { cluster, keptAfter } = await start("a");
  const once = () => cluster.node("a").ring("daily", MAJORITY).once("k", { ttlMs: 86_400_000 });
  expect(await cluster.run(once)).toBe(true);
  await cluster.run(() => cluster.node("a").close());
  await cluster.restart("a");
  expect(await keptAfter("2h")).toEqual(["a"]);
  expect(await cluster.run(once)).toBe(false);
});

test("a failed deletion is reported and retried", async () => {
  const { cluster, keptAfter, runJob } = await start("a");
  const stop = await runJob();
  await stop("a");
  const troubles: string[] = [];
  cluster.node("a").on("trouble", ({ error }) => troubles.push(error.message));
  cluster.disk("a").isDenied = true;
  expect(await keptAfter("2h")).toEqual(["a"]);
  expect(troubles).toEqual([expect.stringContaining("cannot be cleaned up")]);
  cluster.disk("a").mend();
  expect(await keptAfter("1m")).toEqual([]);
});

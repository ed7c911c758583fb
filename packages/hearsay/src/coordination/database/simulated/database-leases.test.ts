import { expect, test } from "vitest";
import type { HearsayNode } from "../../../entry/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

/** Three instances with one job, which runs on the leader `a`. */
async function start() {
  const cluster = new VirtualCluster({ seed: 1 });
  const database = new VirtualDatabase(cluster);
  const runs: { name: string; token: number; signal: AbortSignal }[] = [];
  const troubles = new Set<string>();
  const program = (node: HearsayNode): void => {
    node.on("trouble", ({ error }) => void troubles.add(`${node.name} ${error.code}`));
    node.ring("cron");
    node.single("job", ({ signal, token }) => {
      runs.push({ name: node.name, token, signal });
      return new Promise((resolve) => signal.addEventListener("abort", resolve));
    });
  };
  for (const name of "abc") {
    await cluster.launch({ name, database }, program);
    await cluster.sleep("3s");
  }
  const running = (): string[] => runs.filter((run) => !run.signal.aborted).map((run) => run.name);
  expect(running()).toEqual(["a"]);
  return { cluster, database, program, runs, running, troubles };
}

test("in a partition, only the leader's side has jobs and keys, and every side has ticks", async () => {
  const { cluster, runs, running, troubles } = await start();
  cluster.partition(["a"], ["b", "c"]);
  await cluster.sleep("20s");
  expect([runs.length, running()]).toEqual([1, ["a"]]);
  expect(cluster.nodes.map((node) => node.ring("cron").isMine("k"))).toEqual([true, false, false]);
  expect(troubles).toContain("b ERR_HALTED");
  const once = (name: string) => cluster.run(() => cluster.node(name).ring("cron").once("x"));
  expect([await once("b"), await once("a")]).toEqual([true, false]);
});

test("the only survivor takes over a job after its lease has ended", async () => {
  const { cluster, database, runs, running } = await start();
  cluster.partition(["a", "b"], ["c"]);
  database.cutOff.add("a").add("b");
  await cluster.sleep("5s");
  expect(running()).toEqual([]);
  await cluster.sleep("2s");
  expect(running()).toEqual(["c"]);
  expect(runs[1]!.token).toBeGreaterThan(runs[0]!.token);
});

test("a pause of 3 s moves no job", async () => {
  const { cluster, runs, running } = await start();
  for (const name of "abc") {
    cluster.pause(name, "3s");
    await cluster.sleep("10s");
  }
  expect([runs.length, running()]).toEqual([1, ["a"]]);
});

test("tokens grow across a crash of all instances, although the next clock is behind", async () => {
  const { cluster, database, program, runs } = await start();
  await Promise.all([..."abc"].map((name) => cluster.kill(name)));
  await cluster.launch({ name: "d", database }, (node) => {
    cluster.stepClock("d", "-1h");
    program(node);
  });
  await cluster.until(() => runs.at(-1)!.name === "d", { within: "1m" });
  expect(runs.at(-1)!.token).toBeGreaterThan(runs.at(-2)!.token);
});

test("an outage stops jobs and locks within 5 s, delays ticks, and then all resume", async () => {
  const { cluster, database, running, troubles } = await start();
  const a = cluster.node("a");
  const lock = await cluster.run(() => a.acquireLock("x"));
  database.isDown = true;
  const tick = a.ring("cron").once("x");
  await cluster.sleep("5s");
  expect([running(), lock.signal.aborted]).toEqual([[], true]);
  await expect(cluster.run(() => lock.release())).rejects.toMatchObject({ code: "ERR_LEASE_LOST" });
  await cluster.sleep("20s");
  for (const code of ["DATABASE", "DISCOVERY", "ARBITER", "HALTED"]) {
    expect(troubles).toContain(`a ERR_${code}`);
  }
  database.mend();
  expect(await cluster.run(() => tick)).toBe(true);
  expect(await cluster.run(() => a.lock("x", () => "held"))).toBe("held");
  await cluster.until(() => running().length === 1, { within: "15s" });
});

test("a rollout from memory to a database runs one job at a time", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const database = new VirtualDatabase(cluster);
  const running = new Set<string>();
  let max = 0;
  const program = (node: HearsayNode): void => {
    node.on("trouble", () => {});
    node.single("job", async ({ signal }) => {
      max = Math.max(max, running.add(node.name).size);
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      running.delete(node.name);
    });
  };
  const discovery = "kubernetes";
  for (const old of await cluster.form(["a", "b"], { discovery }, program)) {
    await cluster.launch({ name: `new-${old.name}`, discovery, database }, program);
    await cluster.sleep("10s");
    expect(running.size).toBe(1);
    await cluster.run(() => old.close());
  }
  await cluster.sleep("10s");
  expect([max, ...running]).toEqual([1, expect.stringContaining("new-")]);
});

test("a lock that an old instance holds excludes an instance with the database", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const database = new VirtualDatabase(cluster);
  const discovery = "kubernetes";
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { discovery });
    const held = await b.acquireLock("l", { policy: "majority" });
    const c = await cluster.launch({ name: "c", discovery, database });
    const take = () => c.lock("l", ({ token }) => token, { timeoutMs: 10_000 });
    await expect(take()).rejects.toMatchObject({ code: "ERR_TIMEOUT" });
    await a.close();
    await expect(take()).rejects.toMatchObject({ code: "ERR_TIMEOUT" });
    await held.release();
    await b.close();
    expect(await take()).toBeGreaterThan(held.token);
  });
});

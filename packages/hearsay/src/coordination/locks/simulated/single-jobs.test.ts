/**
 * Jobs that run on one member, while members come, go, stand still and lose each other.
 * @module
 */
import { getEventListeners } from "node:events";
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import type { SingleFunction, SingleOptions } from "../api/single-options.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import type { VirtualPlatform } from "../../../../../simulator/src/programs/virtual-platform.ts";

/** A cluster whose nodes all offer to run a job, and what became of it. */
async function start(seed: number, options: SingleOptions = {}, endsAfterMs = 0) {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 5] } });
  const lines: string[] = [];
  const tokens: number[] = [];
  const running = new Set<string>();
  const program = (node: HearsayNode, platform: VirtualPlatform): void => {
    node.single(
      "nightly",
      async ({ signal, token }) => {
        const life = `${node.name}${token}`;
        tokens.push(token);
        lines.push(`${node.name} starts`);
        running.add(life);
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
        if (endsAfterMs > 0) await platform.sleep(endsAfterMs);
        running.delete(life);
        lines.push(`${node.name} ends`);
      },
      options,
    );
  };
  await cluster.form(["a", "b", "c"], { preset: "local" }, program);
  await cluster.run(() => cluster.until(() => running.size > 0));
  const runner = (): string => [...running].map((life) => life[0]).join("");
  return { cluster, lines, tokens, running, runner, program };
}

test("a job runs on one member, stays there when another joins, and moves when it dies", async () => {
  const { cluster, lines, tokens, running, runner, program } = await start(1);
  const first = runner();
  for (const name of ["d", "e", "f"]) {
    await cluster.launch({ name, preset: "local", seeds: ["a", "b", "c"] }, program);
  }
  await cluster.sleep("20s");
  expect(lines).toEqual([`${first} starts`]);
  await cluster.kill(first);
  running.clear();
  await cluster.until(() => running.size > 0);
  await cluster.sleep("10s");
  expect(lines.filter((line) => line.endsWith("starts"))).toHaveLength(2);
  expect(tokens[1]).toBeGreaterThan(tokens[0] as number);
  expect(cluster.nodes.every((node) => node.name !== first)).toBe(true);
});

test("on a planned move, the old run ends before the new one starts", async () => {
  const { cluster, lines, runner } = await start(2, {}, 3000);
  const first = runner();
  await cluster.run(async () => {
    await cluster.node(first).leave();
    await cluster.node(first).stop();
  });
  await cluster.until(() => lines.length === 3);
  expect(lines.slice(0, 2)).toEqual([`${first} starts`, `${first} ends`]);
  expect(runner()).not.toBe(first);
});

test("each side of a cut network runs the job, and one run ends after the repair", async () => {
  const { cluster, runner } = await start(3, { policy: "all" });
  const first = runner();
  const others = ["a", "b", "c"].filter((name) => name !== first);
  cluster.partition([first], others);
  await cluster.until(() => runner().length === 2);
  await cluster.sleep("10s");
  cluster.repair();
  await cluster.until(() => runner().length === 1);
  await cluster.sleep("20s");
  expect(runner()).toHaveLength(1);
});

test("with a majority, the member that is cut off ends its run before another starts", async () => {
  const { cluster, lines, runner } = await start(4, { policy: "majority" });
  const first = runner();
  cluster.partition(
    [first],
    ["a", "b", "c"].filter((name) => name !== first),
  );
  await cluster.until(() => lines.length === 3);
  expect(lines.slice(0, 2)).toEqual([`${first} starts`, `${first} ends`]);
  cluster.repair();
  await cluster.sleep("20s");
  expect(lines).toHaveLength(3);
  expect(runner()).toHaveLength(1);
});

test("a member that was paused gives way to the one that took over", async () => {
  const { cluster, lines, runner } = await start(5);
  const first = runner();
  cluster.pause(first, "30s");
  await cluster.until(() => lines.length === 2);
  await cluster.sleep("40s");
  expect(lines.at(-1)).toBe(`${first} ends`);
  expect(runner()).toHaveLength(1);
});

test("a job that throws runs again, and one that returns is done", async () => {
  const cluster = new VirtualCluster({ seed: 6 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { preset: "local" });
    const runs: string[] = [];
    const troubles: string[] = [];
    for (const node of [a, b]) {
      node.on("trouble", ({ error }) => troubles.push(error.message));
      node.single("once", () => {
        runs.push(node.name);
        if (runs.length < 3) throw new Error("not yet");
      });
    }
    await cluster.sleep("2m");
    expect(runs).toHaveLength(3);
    expect(new Set(runs).size).toBe(1);
    expect(troubles.join()).toContain("not yet");
  });
});

test("a member can stop to take part, and one that ignores its signal is reported", async () => {
  const cluster = new VirtualCluster({ seed: 7 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { preset: "local" });
    const troubles: string[] = [];
    a.on("trouble", ({ error }) => troubles.push(error.message));
    const job = a.single("x", () => new Promise(() => {}), { stopWithinMs: 500 });
    await cluster.until(() => job.isHere);
    const other = b.single("x", () => {});
    await cluster.until(() => other.runner === "a");
    await job.stop();
    expect(troubles.join()).toContain("has not returned 500 ms after its signal was aborted");
    await cluster.until(() => other.isHere);
    expect(() => b.single("x", () => {})).toThrow(expect.objectContaining({ code: "ERR_OPTION" }));
  });
});

test("only members with the tags run a job, and one that loses them hands it over", async () => {
  const cluster = new VirtualCluster({ seed: 8 });
  await cluster.run(async () => {
    const nodes = await cluster.form(["a", "b", "c"], { preset: "local" });
    const [a, b] = nodes;
    const lines: string[] = [];
    for (const node of nodes) {
      const work: SingleFunction = async ({ signal }) => {
        lines.push(`${node.name} starts`);
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
        await cluster.sleep("3s");
        lines.push(`${node.name} ends`);
      };
      node.single("x", work, { tags: { role: "worker" } });
    }
    await cluster.sleep("10s");
    expect(lines).toEqual([]);
    await a.setTags({ role: "worker" });
    await cluster.until(() => lines.length > 0);
    await Promise.all([a.setTags({ role: "web" }), b.setTags({ role: "worker" })]);
    await cluster.sleep("20s");
    expect(lines).toEqual(["a starts", "a ends", "b starts"]);
  });
});

test("a member without the tags does not run a job that no worker offers", async () => {
  const cluster = new VirtualCluster({ seed: 9 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { preset: "local" });
    await a.setTags({ role: "worker" });
    const job = b.single("x", () => {}, { tags: { role: "worker" } });
    await cluster.sleep("10s");
    expect(job.isHere).toBe(false);
  });
});

test("of two runs one ends, also if the network fails again while the members meet", async () => {
  const cluster = new VirtualCluster({ seed: 10 });
  await cluster.run(async () => {
    const a = await cluster.launch({ name: "a", preset: "wan" });
    const b = await cluster.launch({ name: "b", preset: "wan" });
    const jobs = [a, b].map((node) => node.single("x", () => {}));
    await cluster.until(() => jobs.every(({ isHere }) => isHere));
    await b.join("a");
    cluster.partition(["a"], ["b"]);
    await cluster.sleep("5s");
    cluster.repair();
    await cluster.sleep("30s");
    expect(jobs.filter(({ isHere }) => isHere)).toHaveLength(1);
  });
});

test("any number of jobs can come and go, and a ring that the program uses stays open", async () => {
  const cluster = new VirtualCluster({ seed: 11 });
  await cluster.run(async () => {
    const a = await cluster.launch({ name: "a" });
    for (let i = 0; i < 1100; i++) await a.single(`order-${i}`, () => {}).stop();
    const before = a.ring("before");
    const jobs = ["before", "after"].map((name) => a.single(name, () => {}));
    const after = a.ring("after");
    await Promise.all(jobs.map((job) => job.stop()));
    expect([before.isMine("key"), after.isMine("key")]).toEqual([true, true]);
  });
});

test("a job that throws again and again leaves no listeners on its signal", async () => {
  const cluster = new VirtualCluster({ seed: 12 });
  await cluster.run(async () => {
    const a = await cluster.launch({ name: "a" });
    a.on("trouble", () => {});
    const listeners: number[] = [];
    a.single("x", ({ signal }) => {
      listeners.push(getEventListeners(signal, "abort").length);
      throw new Error("the database is down");
    });
    await cluster.until(() => listeners.length === 5);
    expect(new Set(listeners).size).toBe(1);
  });
});

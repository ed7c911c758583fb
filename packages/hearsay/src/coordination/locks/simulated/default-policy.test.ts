/** Without a policy or a database, jobs and ticks need a majority, and keys do not. */
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import type { HearsayError } from "../../../core/kernel/index.ts";
import type { RingOptions } from "../../agreement/api/ring-options.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDeployment } from "../../../../../simulator/src/deployments/virtual-deployment.ts";

const NAMES = ["a", "b", "c"];
const KEYS = Array.from({ length: 30 }, (_, i) => `key ${i}`);

/** A program with one job and one ring for ticks, and a record of what has run. */
class Work {
  readonly cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.3, 2] } });
  readonly runners = new Set<string>();
  readonly troubles: HearsayError[] = [];
  /** How often each tick has run. */
  readonly ticks: number[] = [];
  overlaps = 0;

  constructor() {
    onTestFinished(() => this.cluster.close());
  }

  readonly program = (node: HearsayNode): void => {
    node.on("trouble", ({ error }) => this.troubles.push(error as HearsayError));
    node.ring("cron");
    node.single("job", async ({ signal }) => {
      this.overlaps += this.runners.size;
      this.runners.add(node.name);
      await once(signal, "abort");
      this.runners.delete(node.name);
    });
  };

  /** Lets every node ask for one tick a second. */
  async tickFor(seconds: number): Promise<void> {
    for (let i = 0; i < seconds; i++) {
      const tick = this.ticks.push(0) - 1;
      const count = (isMine: boolean): void => void (this.ticks[tick]! += Number(isMine));
      for (const node of this.cluster.nodes) void node.ring("cron").once(`${tick}`).then(count);
      await this.cluster.sleep("1s");
    }
  }

  async kill(name: string): Promise<void> {
    await this.cluster.kill(name);
    this.runners.delete(name);
  }
}

test.each([
  ["after", 3],
  ["before", 0],
])(
  "in a partition that begins %s the first tick, the majority runs the job and each tick once",
  async (_, seconds) => {
    const work = new Work();
    const { cluster } = work;
    await cluster.form(NAMES, { discovery: "auto" }, work.program);
    await cluster.sleep("10s");
    await work.tickFor(seconds);
    const [runner] = work.runners;
    const others = NAMES.filter((name) => name !== runner);
    cluster.partition([runner!], others);
    await work.tickFor(30);
    expect([...work.runners]).toEqual([expect.toBeOneOf(others)]);
    expect(new Set(work.ticks)).toEqual(new Set([1]));
    // The minority keeps its keys, and grants no tick after the partition has healed.
    expect(KEYS.every((key) => cluster.node(runner!).ring("cron").isMine(key))).toBe(true);
    cluster.repair();
    await cluster.sleep("30s");
    expect([work.overlaps, new Set(work.ticks)]).toEqual([0, new Set([1])]);
  },
);

test("in a partition of 16 instances, the majority runs the first tick", async () => {
  const { cluster } = new Work();
  const names = Array.from("abcdefghijklmnop");
  await cluster.form(names, { discovery: "auto" }, (node) => void node.ring("cron"));
  await cluster.sleep("5s");
  cluster.partition(names.slice(0, 3), names.slice(3));
  const first = names.map((name) => cluster.node(name).ring("cron").once("first"));
  const results = await cluster.run(() => Promise.all(first));
  expect(names.filter((_, i) => results[i])).toEqual([expect.toBeOneOf(names.slice(3))]);
});

test("a restart of the only seed runs neither the job nor a tick twice", async () => {
  const work = new Work();
  const { cluster } = work;
  await cluster.form(NAMES, { seeds: ["a"] }, work.program);
  await work.tickFor(10);
  await cluster.run(() => cluster.node("a").close());
  await work.tickFor(10);
  await cluster.restart("a");
  await work.tickFor(15);
  expect([work.runners.size, work.overlaps, new Set(work.ticks)]).toEqual([1, 0, new Set([1])]);
});

test.each([
  { forMs: 90_000, later: [] },
  { forMs: 0, later: ["x", "y"] },
])(
  "a minority with the only seed starts no second ring: after $forMs ms, new instances $later",
  async ({ forMs, later }) => {
    const work = new Work();
    const { cluster } = work;
    await cluster.form(NAMES, { seeds: ["a"] });
    await cluster.sleep("10s");
    cluster.partition(["a"], ["b", "c"]);
    await cluster.sleep(forMs);
    const starts = later.map((name) => cluster.launch({ name, seeds: ["a"] }));
    cluster.partition(["a", ...later], ["b", "c"]);
    await Promise.all(starts);
    await cluster.sleep("15s");
    for (const node of cluster.nodes) work.program(node);
    await work.tickFor(15);
    expect([...work.runners]).toEqual([expect.toBeOneOf(["b", "c"])]);
    cluster.repair();
    await work.tickFor(30);
    expect([work.overlaps, new Set(work.ticks)]).toEqual([0, new Set([1])]);
  },
);

test("a seed that has lost the majority for good names it, and starts a job after forceLeave", async () => {
  const work = new Work();
  const { cluster } = work;
  const [seed] = await cluster.form(NAMES, { seeds: ["a"] });
  await cluster.sleep("10s");
  cluster.links.isolate(["b", "c"]);
  await cluster.sleep("90s");
  work.program(seed!);
  await cluster.sleep("40s");
  expect(work.troubles.find(({ code }) => code === "ERR_HALTED")?.message).toMatch(
    /b, c \(at 10.0.0.2:7946, 10.0.0.3:7946\) are unreachable.*forceLeave/u,
  );
  await cluster.run(() => seed!.forceLeave("b"));
  await cluster.until(() => work.runners.has("a"), { within: "5s" });
});

test("the first tick of an open ring does not wait for the lost host of the only seed", async () => {
  const work = new Work();
  const { cluster } = work;
  await cluster.form(NAMES, { seeds: ["a"] }, (node) => void node.ring("cron"));
  await cluster.sleep("10s");
  cluster.links.isolate(["a"]);
  await cluster.sleep("70s");
  expect(await cluster.run(() => cluster.node("b").ring("cron").once("first"))).toBe(true);
});

test.each([
  ["a second seed is on the other side", ["a", "c"], "a", "cde", "before"],
  ["a member on its side knows the voters", ["a"], "ab", "c", "before"],
  ["a member on its side has lost the majority", ["a"], "ab", "cde", "after"],
])(
  "a seed that restarts in a partition starts no second ring if %s",
  async (_, seeds, near, far, use) => {
    const work = new Work();
    const { cluster } = work;
    const [side, workers] = [Array.from(near), Array.from(far)];
    const start = (): void => workers.forEach((name) => work.program(cluster.node(name)));
    await cluster.form([...side, ...workers], { seeds });
    if (use === "before") start();
    await cluster.sleep("10s");
    cluster.partition(side, workers);
    await cluster.sleep("30s");
    if (use === "after") start();
    await cluster.kill("a");
    await cluster.sleep("20s");
    work.program(await cluster.restart("a"));
    await cluster.sleep("20s");
    expect([work.overlaps, [...work.runners]]).toEqual([0, [expect.toBeOneOf(workers)]]);
  },
);

test("the first instance runs its job if its seeds refuse connections, but not if they are silent", async () => {
  for (const areSilent of [false, true]) {
    const work = new Work();
    const { cluster } = work;
    await cluster.form(["b", "c"]);
    for (const name of ["b", "c"]) await cluster.kill(name);
    if (areSilent) cluster.links.isolate(["b", "c"]);
    await cluster.launch({ name: "a", seeds: NAMES }, work.program);
    await cluster.sleep("32s");
    expect(work.runners.size).toBe(areSilent ? 0 : 1);
  }
});

test.each([
  ["close()", {}],
  ["a kill", {}],
  ["a kill", { maps: { snapshots: "data" } }],
])("on one machine, a job starts at once, and moves at once after %s: %j", async (how, options) => {
  const work = new Work();
  const { cluster, runners } = work;
  const launch = (name: string): Promise<HearsayNode> =>
    cluster.launch({ name, discovery: "local", ...options }, work.program);
  const older = await launch("a");
  await cluster.until(() => runners.has("a"), { within: "1s" });
  await launch("b");
  await cluster.sleep("5s");
  await (how === "a kill" ? work.kill("a") : cluster.run(() => older.close()));
  await cluster.until(() => runners.has("b"), { within: "1s" });
});

test("the younger of two instances halts if the host of the older is lost, and the error gives the remedies", async () => {
  const work = new Work();
  const { cluster } = work;
  await cluster.launch({ name: "a" }, work.program);
  await cluster.until(() => work.runners.has("a"));
  const younger = await cluster.launch({ name: "b", seeds: ["a"] }, work.program);
  await cluster.sleep("10s");
  cluster.links.isolate(["a"]);
  await work.kill("a");
  await cluster.sleep("40s");
  expect(work.runners.size).toBe(0);
  expect(work.troubles.find(({ code }) => code === "ERR_HALTED")?.message).toMatch(
    /without a \(at 10.0.0.1:7946\).*same address.*forceLeave.*more instances.*PostgreSQL.*policy: "all"/u,
  );
  await cluster.run(() => younger.forceLeave("a"));
  await cluster.until(() => work.runners.has("b"), { within: "10s" });
});

test.each([[NAMES], [["a"]]])(
  "a ring for keys has no leader, and skips members without the handler: open on %j",
  async (openers) => {
    const { cluster } = new Work();
    const [router] = await cluster.form(NAMES, { discovery: "auto" }, (node) => {
      if (openers.includes(node.name)) node.ring("cart");
      if (node.name !== "a") node.handle("cart", () => node.name);
    });
    await cluster.sleep("10s");
    const ask = (key: string): Promise<unknown> => router!.request("cart", key);
    expect(new Set(await cluster.run(() => Promise.all(KEYS.map(ask))))).toEqual(
      new Set(["b", "c"]),
    );
    expect(router!.rings()).toMatchObject([{ policy: "all", coordinator: undefined }]);
  },
);

test("a job does not depend on the instances of another job", async () => {
  const work = new Work();
  const { cluster } = work;
  const workers = ["w", "x", "y", "z"];
  await cluster.form([...NAMES, ...workers], { discovery: "auto" }, (node) => {
    if (!workers.includes(node.name)) return work.program(node);
    node.on("trouble", () => {});
    node.single("render", () => {});
  });
  await cluster.sleep("10s");
  const before = [...work.runners];
  cluster.links.isolate(workers);
  await cluster.sleep("15s");
  expect([before.length, [...work.runners]]).toEqual([1, before]);
});

test.each<RingOptions>([{}, { policy: "listed-majority" }, { policy: "all" }])(
  'a job or lock that asks for "majority" is refused on a ring with the options %j',
  async (options) => {
    const node = await new Work().cluster.launch({ name: "a" });
    node.ring("r", options);
    const majority = { ring: "r", policy: "majority" } as const;
    const refusal = expect.objectContaining({ code: "ERR_OPTION" });
    expect(() => node.single("billing", () => {}, majority)).toThrow(refusal);
    await expect(node.lock("x", () => {}, majority)).rejects.toEqual(refusal);
  },
);

test("a lock does not accept the default policy of a job's ring", async () => {
  const work = new Work();
  const node = await work.cluster.launch({ name: "a" }, work.program);
  await work.cluster.until(() => work.runners.size === 1);
  expect(node.rings().at(-1)).toMatchObject({ name: "job", policy: "listed-majority" });
  await expect(node.lock("x", () => {}, { ring: "job" })).rejects.toMatchObject({
    code: "ERR_OPTION",
  });
});

test("a deployment whose instances await ring.ready() can change the ring's policy", async () => {
  const { cluster } = new Work();
  let options: RingOptions = { policy: "all" };
  const deployment = new VirtualDeployment(cluster, async (node) => {
    node.on("trouble", () => {});
    const shards = node.ring("shards", options);
    node.single("billing", () => {}, { ring: "shards" });
    await shards.ready();
  });
  await cluster.run(() => deployment.scale(3));
  await cluster.sleep("10s");
  options = { policy: "majority" };
  await cluster.run(() => deployment.roll());
  await cluster.sleep("10s");
  expect(deployment.nodes.filter((node) => node.ring("shards").isMine("key"))).toHaveLength(1);
});

test("a job that waits for a failing discovery provider names it", async () => {
  const work = new Work();
  const discovery = (): Promise<string[]> => Promise.reject(new Error("the registry is down"));
  const node = work.cluster.createNode({ name: "a", discovery });
  work.program(node);
  await work.cluster.run(() => node.start());
  await work.cluster.sleep("2m");
  const halt = work.troubles.findLast(({ code }) => code === "ERR_HALTED");
  expect([work.runners.size, halt?.message]).toEqual([
    0,
    expect.stringContaining("discovery provider"),
  ]);
});

test("a minority with most seeds starts no second ring when it restarts one by one", async () => {
  const work = new Work();
  const { cluster } = work;
  await cluster.form([..."abcde"], { seeds: NAMES }, work.program);
  await cluster.sleep("20s");
  cluster.partition(["a", "b"], ["c", "d", "e"]);
  await cluster.sleep("20s");
  for (const name of "aba") {
    await cluster.restart(name);
    await cluster.sleep("30s");
  }
  await work.tickFor(3);
  expect([work.runners.size, work.overlaps, work.ticks]).toEqual([1, 0, [1, 1, 1]]);
  // The operator can still declare the other side lost.
  for (const name of "cde") await work.kill(name);
  for (const name of "cde")
    await cluster.run(() =>
      cluster
        .node("a")
        .forceLeave(name)
        .catch(() => {}),
    );
  await cluster.sleep("30s");
  expect([...work.runners]).toEqual([expect.toBeOneOf(["a", "b"])]);
});

test("the first report of a halt in a minority names all missing voters", async () => {
  const work = new Work();
  const { cluster } = work;
  await cluster.form([..."abcde"], {}, work.program);
  await cluster.sleep("20s");
  cluster.partition(["a", "b"], ["c", "d", "e"]);
  await cluster.sleep("20s");
  const halts = work.troubles.filter(({ code }) => code === "ERR_HALTED");
  expect(halts.length).toBeGreaterThan(1);
  for (const { message } of halts) expect(message).toContain("sees 2 of 5 voters");
});

test.each([
  { killed: ["b", "c"], skipped: [["last"]] },
  { killed: [], skipped: [] },
])("a tick that waits at close() is reported if $killed have crashed", async (row) => {
  const work = new Work();
  const { cluster } = work;
  await cluster.form(NAMES, {}, work.program);
  await work.tickFor(10);
  for (const name of row.killed) await work.kill(name);
  await cluster.sleep("3s");
  const node = cluster.node("a");
  const result = node.ring("cron").once("last");
  await cluster.run(() => node.close());
  const reports = work.troubles.filter(({ code }) => code === "ERR_TICK_SKIPPED");
  expect([await result, reports.map(({ received }) => received)]).toEqual([false, row.skipped]);
});

test.each([1, 2, 3])("a first tick is reported if all of its %i callers close", async (size) => {
  const { cluster, troubles } = new Work();
  const names = NAMES.slice(0, size);
  const nodes = await Promise.all(names.map((name) => cluster.launch({ name, seeds: names })));
  for (const node of nodes) node.on("trouble", ({ error }) => troubles.push(error as HearsayError));
  const calls = nodes.map((node) => node.ring("cron").once("report"));
  await cluster.sleep("1s");
  await cluster.run(() => Promise.all(nodes.map((node) => node.close())));
  expect(await Promise.all(calls)).not.toContain(true);
  expect(troubles).toContainEqual(
    expect.objectContaining({ code: "ERR_TICK_SKIPPED", received: ["report"] }),
  );
});

test("a halted ring whose last member is replaced reports its loss", async () => {
  const { cluster, troubles } = new Work();
  const program = (node: HearsayNode): Promise<unknown> => {
    node.on("trouble", ({ error }) => troubles.push(error as HearsayError));
    node.ring("cron");
    return node.ready();
  };
  const app = new VirtualDeployment(cluster, program, { reportsExits: false });
  const report = (): Promise<boolean> => app.nodes[0]!.ring("cron").once("report");
  await cluster.run(async () => {
    await app.scale(3);
    expect(await report()).toBe(true);
    const [first, second, third] = app.nodes as [HearsayNode, HearsayNode, HearsayNode];
    cluster.links.isolate([first.name, second.name]);
    await Promise.all([cluster.kill(first), cluster.kill(second)]);
    await app.scale(3);
    await cluster.sleep("5s");
    expect(troubles.map(({ code }) => code)).not.toContain("ERR_MEMORY_LOST");
    await third.close();
    await cluster.kill(third);
    await cluster.sleep("60s");
    expect(await report()).toBe(true);
  });
  expect(troubles.map(({ code }) => code)).toContain("ERR_MEMORY_LOST");
});

/** A map with updates on disk continues without some voters, whose disks may return later. */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { troublesOf } from "../../../node/test/troubles.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const maps = { snapshots: "data" } as const;
const options = { discovery: "auto", maps } as const;
const open = (node: HearsayNode) => node.map<number>("m", { policy: "majority" });
const add = (node: HearsayNode, amount = 1) => open(node).add("n", amount, { timeoutMs: 40_000 });

async function startAll(cluster: VirtualCluster, ...names: string[]): Promise<HearsayNode[]> {
  const nodes = await cluster.form(names, options);
  troublesOf(...nodes);
  await Promise.all(nodes.map((node) => open(node).ready()));
  return nodes;
}

test("updates after forceLeave survive the return of disks that had reached a later term", () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const kill = (...names: string[]) => Promise.all(names.map((name) => cluster.kill(name)));
  return cluster.run(async () => {
    await startAll(cluster, "a", "b", "c");
    await add(cluster.node("a"));
    await cluster.sleep("7s");
    await cluster.node("a").close();
    for (let i = 0; i < 3; i++) {
      await kill("b", "c");
      await startAll(cluster, "b", "c");
      await add(cluster.node("b"));
    }
    await kill("b", "c");

    await startAll(cluster, "a");
    for (const name of ["b", "c"]) await cluster.node("a").forceLeave(name);
    expect(await add(cluster.node("a"), 100)).toBe(101);
    await kill("a");

    await startAll(cluster, "a", "b", "c");
    expect(await add(cluster.node("c"))).toBe(102);
  });
});

test("updates after a recovery survive the voters that had only lent their snapshots", () => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const [a, b, c] = await startAll(cluster, "a", "b", "c");
    await add(c!);
    await cluster.sleep("20s");
    await Promise.all([b!.close(), cluster.kill(a!), c!.close()]);
    await startAll(cluster, "b");
    expect(await add(cluster.node("b"))).toBe(2);
    await cluster.node("b").close();

    const nodes = await cluster.form(["a", "b", "c"], options);
    const troubles = troublesOf(...nodes);
    expect(await add(nodes[0])).toBe(3);
    expect(troubles).toContainEqual(expect.stringMatching(/^ERR_MEMORY_LOST/u));
    await Promise.all(nodes.map((node) => cluster.kill(node)));

    await startAll(cluster, "a", "b", "c");
    expect(await add(cluster.node("c"))).toBe(4);
  });
});

/** "b" leaves, then "a" ends, and only one of them returns. Each has the other as its seed. */
function returnsAlone(
  name: "a" | "b",
  program: (node: HearsayNode, troubles: string[]) => Promise<void>,
): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1 });
  const start = async (one: string) => {
    const node = cluster.createNode({ name: one, seeds: ["a", "b"], maps });
    await node.start();
    return node;
  };
  return cluster.run(async () => {
    const [a, b] = await Promise.all([start("a"), start("b")]);
    await Promise.all([a, b].map((node) => open(node).ready()));
    await add(a);
    await cluster.sleep("7s");
    await b.close();
    await cluster.sleep("7s");
    await cluster.kill(a);
    const node = await start(name);
    const troubles = troublesOf(node);
    await expect(add(node)).rejects.toMatchObject({ mayHaveRun: false });
    await cluster.sleep("10s");
    await program(node, troubles);
  });
}

test("a survivor that reaches no seed names the missing voter, and continues after forceLeave", () =>
  returnsAlone("b", async (node, troubles) => {
    expect(troubles).toContainEqual(
      expect.stringMatching(/^ERR_HALTED.*without a \(at .*forceLeave/u),
    );
    await node.forceLeave("a");
    expect(await add(node)).toBe(2);
  }));

test("an only voter that reaches no seed does not act, because its seeds may run another ring", () =>
  returnsAlone("a", async (node, troubles) => {
    expect(troubles).toContainEqual(expect.stringMatching(/^ERR_HALTED.*refused.*retired/u));
    await expect(add(node)).rejects.toMatchObject({ mayHaveRun: false });
  }));

test("a recovered state does not replace the ring that has continued from its snapshot", () => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    await startAll(cluster, "a");
    await add(cluster.node("a"));
    const [a, b] = [cluster.node("a"), ...(await startAll(cluster, "b"))];
    await cluster.sleep("7s");
    await b!.close();
    await a.close();

    await startAll(cluster, "b");
    await cluster.node("b").forceLeave("a");
    expect(await add(cluster.node("b"))).toBe(2);
    await cluster.node("b").close();

    const nodes = await cluster.form(["a", "b"], options);
    troublesOf(...nodes);
    expect([await add(nodes[0]), await add(nodes[0])]).toEqual([3, 4]);
    await Promise.all(nodes.map((node) => cluster.kill(node)));
    await startAll(cluster, "a", "b");
    expect(await add(cluster.node("b"))).toBe(5);
  });
});

/** "b" continues without "a", which is a quorum of their view, and counts to 2. Then both restart. */
function bothReturn(
  program: (cluster: VirtualCluster, a: HearsayNode, b: HearsayNode) => Promise<void>,
): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const [a, b] = await startAll(cluster, "a", "b");
    await add(a!);
    await cluster.sleep("7s");
    await cluster.kill(a!);
    await cluster.sleep("15s");
    await b!.forceLeave("a");
    expect(await add(b!)).toBe(2);
    await cluster.kill(b!);

    const nodes = await cluster.form(["a", "b"], options);
    troublesOf(...nodes);
    await program(cluster, ...nodes);
  });
}

test("a removed voter that is a quorum of its old view does not replace the recovered state", () =>
  bothReturn(async (cluster, a, b) => {
    // "b" has read its votes, but its first attempt is slower than that of "a".
    cluster.disk("b").delayMs = 150;
    open(b);
    await cluster.sleep("200ms");
    expect(await add(a)).toBe(3);
  }));

test("a removed voter waits while the disk with the recovered state is full", () =>
  bothReturn(async (cluster, a, b) => {
    cluster.disk("b").isFull = true;
    open(b);
    await cluster.sleep("3s");
    await expect(add(a)).rejects.toMatchObject({ mayHaveRun: false });
    cluster.disk("b").isFull = false;
    await cluster.sleep("10s");
    expect(await add(a)).toBe(3);
  }));

test("the last replica waits for those that have continued from its snapshot, or reports their loss", () => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const old = await startAll(cluster, "a", "b");
    await add(old[0]!);
    await cluster.sleep("7s");
    for (const node of old.toReversed()) await node.close();
    const [a, b] = await cluster.form(["a", "b"], options);
    troublesOf(b);
    expect(await add(b)).toBe(2);
    await cluster.kill(b);

    const troubles = troublesOf(a);
    await expect(add(a)).rejects.toMatchObject({ mayHaveRun: false });
    expect(troubles).toContainEqual(expect.stringMatching(/^ERR_HALTED.*active on b/u));
    await a.forceLeave("b");
    await cluster.sleep("10s");
    expect(troubles).toContainEqual(expect.stringMatching(/^ERR_MEMORY_LOST.*without b/u));
  });
});

/** All three leave in one step, so their replicated states have no members. Then `names` return, and the first opens the map. */
function leftTogether(
  names: string[],
  program: (opener: HearsayNode, troubles: string[]) => Promise<void>,
): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const old = await startAll(cluster, "a", "b", "c");
    await add(old[0]!);
    await cluster.sleep("7s");
    await Promise.all(old.map((node) => node.close()));
    const [opener] = await cluster.form(names, options);
    const troubles = troublesOf(opener!);
    open(opener!);
    await cluster.sleep("15s");
    await program(opener!, troubles);
  });
}

test("forceLeave of a majority that has left together reports the loss", () =>
  leftTogether(["a"], async (a, troubles) => {
    for (const name of ["b", "c"]) await a.forceLeave(name);
    expect(await add(a)).toBe(2);
    expect(troubles).toContainEqual(expect.stringMatching(/^ERR_MEMORY_LOST.*without [bc], [bc]/u));
  }));

test("voters that have not opened the map, and whose disks are not ahead, are no loss", () =>
  leftTogether(["a", "b", "c"], async (a, troubles) => {
    expect(await add(a)).toBe(2);
    expect(troubles).not.toContainEqual(expect.stringMatching(/^ERR_MEMORY_LOST/u));
  }));

test("a recovery outranks the lost voters after an earlier recovery by a clock that is ahead", () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const kill = (...names: string[]) => Promise.all(names.map((name) => cluster.kill(name)));
  const recover = async (name: string, lost: string[]) => {
    await cluster.sleep("20s");
    for (const other of lost) await cluster.node(name).forceLeave(other);
  };
  return cluster.run(async () => {
    const [a] = await cluster.form(["a", "b", "c"], options);
    cluster.stepClock("a", "1h");
    troublesOf(a);
    await Promise.all(["a", "b", "c"].map((name) => open(cluster.node(name)).ready()));
    await add(a);
    await cluster.sleep("7s");
    await kill("b", "c");
    await recover("a", ["b", "c"]);
    await add(a);
    await startAll(cluster, "d", "e");
    await cluster.sleep("7s");
    await kill("d");
    await cluster.sleep("8s");
    for (let i = 0; i < 3; i++) {
      await kill("a", "e");
      await startAll(cluster, "a", "e");
      await add(cluster.node("a"));
    }
    await kill("a", "e");

    await startAll(cluster, "d");
    await recover("d", ["a", "e"]);
    await open(cluster.node("d")).add("other", 1);
    await kill("d");
    await startAll(cluster, "a", "d", "e");
    expect(await open(cluster.node("e")).add("other", 1)).toBe(2);
  });
});

test.for([
  { names: ["a", "b", "c"], reopeners: 1, pauseMs: 3000 },
  { names: ["a", "b"], reopeners: 2, pauseMs: 30 },
])("replicas that close a map together and open it again report no loss: %o", (plan) => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 4] } });
  return cluster.run(async () => {
    const nodes = await startAll(cluster, ...plan.names);
    for (const node of nodes) await add(node);
    await cluster.sleep("2s");
    const troubles = troublesOf(...nodes);
    for (const node of nodes) void open(node).close();
    await cluster.sleep(plan.pauseMs);
    const counts = await Promise.all(nodes.slice(0, plan.reopeners).map((node) => add(node)));
    expect(Math.max(...counts)).toBe(nodes.length + plan.reopeners);
    expect(troubles).not.toContainEqual(expect.stringMatching(/^ERR_MEMORY_LOST/u));
  });
});

test("a node whose disk hangs says so, and the others name it", () => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const a = cluster.createNode({ ...options, name: "a" });
    const b = cluster.createNode({ ...options, name: "b" });
    cluster.disk("b").delayMs = 3_600_000;
    await Promise.all([a.start(), b.start()]);
    const [ofA, ofB] = [troublesOf(a), troublesOf(b)];
    for (const node of [a, b]) open(node);
    await expect(add(a)).rejects.toMatchObject({ mayHaveRun: false });
    expect(ofA).toContainEqual(expect.stringMatching(/^ERR_HALTED.*answer from b.*its disk/u));
    expect(ofB).toContainEqual(expect.stringMatching(/^ERR_HALTED.*not read its votes/u));
  });
});

test.for([
  { updates: 2, restarts: true },
  { updates: 2, restarts: false },
  { updates: 0, restarts: true },
])("removed voters report that they have acted after the recovery: %o", (plan) => {
  const cluster = new VirtualCluster({ seed: 1 });
  const kill = (...names: string[]) => Promise.all(names.map((name) => cluster.kill(name)));
  return cluster.run(async () => {
    const [a] = await startAll(cluster, "a", "b", "c");
    await add(a!);
    await cluster.sleep("7s");
    await kill("b", "c");
    await cluster.sleep("20s");
    for (const name of ["b", "c"]) await a!.forceLeave(name);
    expect(await add(a!, 100)).toBe(101);
    await kill("a");

    await cluster.sleep("60s");
    const [b] = await startAll(cluster, "b", "c");
    for (let i = 0; i < plan.updates; i++) await add(b!);
    await cluster.sleep("7s");
    if (plan.restarts) await kill("b", "c");
    await cluster.form(plan.restarts ? ["a", "b", "c"] : ["a"], options);
    const nodes = ["a", "b", "c"].map((name) => cluster.node(name));
    const troubles = troublesOf(...nodes);
    for (const node of nodes) open(node);
    await cluster.sleep("40s");
    const losses = troubles.filter((text) =>
      /^ERR_MEMORY_LOST.*recovered without this/u.test(text),
    );
    expect(losses).toHaveLength(plan.updates > 0 ? 2 : 0);
  });
});

/** With seeds or a fixed list, a restart starts no second ring beside running members. */
import { expect, test } from "vitest";
import type { HearsayError } from "../../../core/kernel/index.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const policy = "majority";
const FIVE = ["a", "b", "c", "d", "e"];
const numbers = (node: HearsayNode) => node.map<number>("invoices", { policy });

function sceneOf(seed = 1) {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.3, 3] } });
  const troubles: HearsayError[] = [];
  const program = (node: HearsayNode): void => {
    node.on("trouble", ({ error }) => troubles.push(error as HearsayError));
    node.ring("hearsay.locks", { policy });
    numbers(node);
  };
  const coded = (code: string) => troubles.filter((error) => error.code === code);
  /** The time until the node gets a lock, in whole seconds. */
  const secondsToLock = async (node: HearsayNode): Promise<number> => {
    const start = cluster.now();
    await cluster.run(() => node.acquireLock("billing"));
    return Math.floor((cluster.now() - start) / 1000);
  };
  return { cluster, program, coded, secondsToLock };
}

const RESTARTS = ["seeds", "discovery"].flatMap((option) =>
  [
    { names: ["a", "b", "c"], restarted: ["a"] },
    { names: FIVE, restarted: ["a", "b"] },
    { names: [...FIVE, "f", "g"], restarted: ["a", "b", "c"] },
  ].flatMap((scene) =>
    [
      { how: "close", downMs: 60_000 },
      { how: "close", downMs: 0 },
      { how: "kill", downMs: 100 },
      { how: "kill", downMs: 20_000 },
    ].map((restart) => Object.assign({ option }, scene, restart)),
  ),
);

test.for(RESTARTS)(
  "restarted seeds get neither the lock nor a used number: $option $restarted, $how for $downMs ms",
  async ({ option, names, restarted, how, downMs }) => {
    const { cluster, program, coded } = sceneOf(downMs + names.length);
    await cluster.run(async () => {
      const holder = (await cluster.form(names, { [option]: restarted }, program)).at(-1)!;
      await cluster.sleep("15s");
      await numbers(holder).add("next", 5);
      const held = await holder.acquireLock("billing");
      const stop = (name: string) =>
        how === "kill" ? cluster.kill(name) : cluster.node(name).close();
      await Promise.all(restarted.map(stop));
      await cluster.sleep(downMs);
      const [node] = await Promise.all(restarted.map((name) => cluster.restart(name)));
      const lock = node!.acquireLock("billing", { timeoutMs: 20_000 });
      await expect(lock).rejects.toMatchObject({ code: "ERR_TIMEOUT", received: "held" });
      expect(held.signal.aborted).toBe(false);
      expect(await numbers(node!).add("next", 1)).toBe(6);
      expect(coded("ERR_MEMORY_LOST")).toEqual([]);
    });
  },
);

test("a restarted minority halts, names the silent addresses, and rejoins", async () => {
  const { cluster, program, coded } = sceneOf();
  await cluster.run(async () => {
    const [a, b, c] = await cluster.form(FIVE, { discovery: FIVE }, program);
    await cluster.sleep("15s");
    await numbers(a!).add("next", 5);
    cluster.partition(["d", "e"], ["a", "b", "c"]);
    await cluster.sleep("30s");
    const [d] = await Promise.all([cluster.restart("d"), cluster.restart("e")]);
    await cluster.sleep("3m");
    const addresses = [a, b, c].map((node) => node!.address).join(", ");
    await expect(numbers(d).add("next", 1)).rejects.toThrow(addresses);
    expect(coded("ERR_HALTED").at(-1)?.message).toMatch(new RegExp(`${addresses}.*retired`, "u"));
    cluster.repair();
    await cluster.sleep("10s");
    expect(await numbers(d).add("next", 1)).toBe(6);
    expect(coded("ERR_MEMORY_LOST")).toEqual([]);
  });
});

test.for([1, 2, 3])(
  "a new node that is its only seed waits for a closing voter: seed %i",
  async (seed) => {
    const { cluster, program } = sceneOf(seed);
    const running = new Set<string>();
    const starts: string[] = [];
    const withJob = (node: HearsayNode): void => {
      program(node);
      const job = async ({ signal }: { signal: AbortSignal }): Promise<void> => {
        starts.push([...running.add(node.name)].join());
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
        await new Promise<void>((resolve) => cluster.setTimeout(resolve, "4s"));
        running.delete(node.name);
      };
      node.single("billing", job, { policy });
    };
    await cluster.run(async () => {
      // The old node's seeds come to name the new node, as a DNS name does.
      const old = await cluster.launch({ name: "old", seeds: ["old", "new"] }, withJob);
      await cluster.launch({ name: "peer", seeds: ["old"] });
      await cluster.until(() => running.size === 1);
      await cluster.sleep(10_000 + 700 * seed);
      await cluster.launch({ name: "new", seeds: ["new"] }, withJob);
      await cluster.sleep("3s");
      await old.close();
      await cluster.until(() => running.has("new"));
    });
    expect(starts).toEqual(["old", "new"]);
  },
);

test("a lock that times out during the first 5 s says why", async () => {
  const { cluster, program, secondsToLock } = sceneOf();
  const node = await cluster.launch({ name: "a", seeds: ["a"] }, program);
  const early = cluster.run(() => node.acquireLock("billing", { timeoutMs: 900 }));
  await expect(early).rejects.toThrow("starts no ring in its first 5 s");
  expect(await secondsToLock(node)).toBe(4);
});

test("a tick that times out during the first 5 s says why", async () => {
  const { cluster, program, coded } = sceneOf();
  const ring = (await cluster.launch({ name: "a", seeds: ["a"] }, program)).ring("x", { policy });
  expect(await cluster.run(() => ring.once("monday", { ttlMs: 2000 }))).toBe(false);
  expect(coded("ERR_TICK_SKIPPED")[0]?.message).toContain("starts no ring in its first 5 s");
});

test("a lone node names its silent seed", async () => {
  const { cluster, program, coded } = sceneOf();
  const { address } = await cluster.launch({ name: "b" });
  cluster.links.isolate(["b"]);
  await cluster.launch({ name: "a", seeds: ["a", "b"] }, program);
  await cluster.sleep("2m");
  expect(coded("ERR_HALTED").at(-1)?.message).toMatch(new RegExp(`${address}.*retired`, "u"));
});

test("forty retired addresses do not delay the call to a restarted seed", async () => {
  const { cluster, program } = sceneOf();
  const retired = Array.from({ length: 40 }, (_, i) => `10.99.0.${i + 1}:7946`);
  const options = (name: string) => ({ seeds: name === "a" ? ["a"] : ["a", ...retired] });
  await cluster.run(async () => {
    const [, b] = await cluster.form(["a", "b", "c"], options, program);
    for (let number = 1; number <= 8; number++) {
      expect(await numbers(cluster.node("a")).add("next", 1)).toBe(number);
      await cluster.until(() => b.rings().every(({ voters }) => voters?.length === 3));
      await cluster.node("a").close();
      await cluster.sleep("15s");
      await cluster.restart("a");
    }
  });
});

test.for([
  { bind: "0.0.0.0:7946", seconds: 5 },
  { bind: "0.0.0.0:0", seconds: 0 },
])("a node without seeds waits only if others can know its port: $bind", async (scene) => {
  const { cluster, program, secondsToLock } = sceneOf();
  const node = await cluster.launch({ name: "a", bind: scene.bind }, program);
  expect(await secondsToLock(node)).toBe(scene.seconds);
});

test("a new node in an old cluster starts a ring without the wait", async () => {
  const { cluster, program, secondsToLock } = sceneOf();
  await cluster.form(["a", "b", "c"]);
  await cluster.sleep("15s");
  const node = await cluster.launch({ name: "d", seeds: ["a", "b", "c"] }, program);
  expect(await secondsToLock(node)).toBe(1);
});

test("after a long partition, only the side with most of the listed addresses starts a ring", async () => {
  const { cluster, program } = sceneOf();
  const nodes = await cluster.form(FIVE, { seeds: FIVE });
  cluster.partition(["d", "e"], ["a", "b", "c"]);
  await cluster.sleep("5m");
  for (const node of nodes) program(node);
  const locks = [nodes[0]!, nodes[4]!].map((node) => node.acquireLock("x", { timeoutMs: 30_000 }));
  const results = await cluster.run(() => Promise.allSettled(locks));
  expect(results.map(({ status }) => status)).toEqual(["fulfilled", "rejected"]);
});

test("a seed that restarts in a partition starts a second ring, and the report gives the remedy", async () => {
  const { cluster, program, coded } = sceneOf();
  await cluster.form(["a", "b", "c"], (name) => ({ seeds: name === "a" ? [] : ["a"] }), program);
  await cluster.sleep("15s");
  await cluster.run(() => cluster.node("a").close());
  cluster.partition(["a"], ["b", "c"]);
  await cluster.restart("a");
  await cluster.sleep("10s");
  cluster.repair();
  await cluster.until(() => coded("ERR_MEMORY_LOST").length > 0);
  expect(coded("ERR_MEMORY_LOST")[0]?.message).toMatch(/PostgreSQL.*lists all instances/u);
});

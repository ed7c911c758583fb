/** `update` and `add` need the program's choice between a database and a policy. */
import { expect, test, vi } from "vitest";
import { failureOf, simulate } from "../../../cluster/maps/api/test/durable-cluster.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const REFUSAL = { code: "ERR_OPTION", option: "policy" };
const NAMES = ["a", "b", "c"] as const;

const ids = (node: HearsayNode) => node.map<number>("ids");

test.for([1, 3])("the first call is refused, and changes nothing, on %d nodes", async (size) => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const nodes = await cluster.form(NAMES.slice(0, size), {}, ids);
    const map = ids(cluster.node("a"));
    await map.set("n", 1);
    const fn = vi.fn<() => number>(() => 2);
    const calls = { add: () => map.add("n"), update: () => map.update("n", fn) };
    for (const [name, call] of Object.entries(calls)) {
      const message = expect.stringMatching(
        new RegExp(`^${name}\\(\\) .*"ids".*durable: true.*policy: "majority".*policy: "all"`, "u"),
      );
      await expect(call()).rejects.toMatchObject({ ...REFUSAL, message });
    }
    await Promise.all(nodes.map((node) => ids(node).ready()));
    await cluster.sleep("2s");
    expect(fn).not.toHaveBeenCalled();
    for (const node of nodes) expect([ids(node).get("n"), node.rings()]).toEqual([1, []]);
    expect(await map.latest("n")).toBe(1);
  });
});

test.for<[string, (node: HearsayNode) => unknown]>([
  ["a durable map", (node) => node.map("ids", { durable: true })],
  ["the policy all", (node) => node.map("ids", { policy: "all" })],
  ["the policy majority", (node) => node.map("ids", { policy: "majority" })],
  ["the policy all of all maps", (node) => node.ring("hearsay.maps", { policy: "all" })],
  ["the policy majority of all maps", (node) => node.ring("hearsay.maps", { policy: "majority" })],
])("%s is a choice", ([, choose]) =>
  simulate(async ({ node }) => {
    const a = await node("a");
    choose(a);
    expect(await ids(a).add("n", 2)).toBe(2);
    expect(await ids(a).update("n", (n = 0) => n * 10)).toBe(20);
  }),
);

test("neither a node's database nor the tags of all maps are a choice", () =>
  simulate(async ({ node }) => {
    const tags = { role: "shop" };
    const a = await node("a", { tags });
    expect(a.hasDatabase).toBe(true);
    expect(await failureOf(ids(a).add("n"))).toMatchObject(REFUSAL);
    a.ring("hearsay.maps", { tags });
    expect(await failureOf(ids(a).add("n"))).toMatchObject(REFUSAL);
  }));

test("a replica that chooses the policy all late disturbs no addition", async () => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 10] } });
  await cluster.run(async () => {
    const [a, b, c] = await cluster.form(NAMES, {}, ids);
    await cluster.sleep("1s");
    const map = c.map<number>("ids", { policy: "all" });
    for (let i = 1; i <= 30; i++) {
      const number = map.add("n");
      await cluster.sleep(i % 10);
      if (i === 12 || i === 25) (i === 12 ? a : b).map("ids", { policy: "all" });
      expect(await number).toBe(i);
    }
  });
});

test.for(NAMES)("with majority, no number repeats across a partition and a crash of %s", (name) => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const nodes = await cluster.form(NAMES, {}, (node) => {
      node.on("trouble", () => {});
      node.map("ids", { policy: "majority" });
    });
    const [victim, others] = [cluster.node(name), nodes.filter((node) => node.name !== name)];
    const numbers: number[] = [];
    const draw = async (callers: readonly HearsayNode[]): Promise<void> => {
      const calls = callers.map((node) => ids(node).add("n", 1, { timeoutMs: 60_000 }));
      numbers.push(...(await Promise.all(calls)));
    };
    await draw(nodes);
    cluster.partition([victim], others);
    await Promise.all([expect(ids(victim).add("n")).rejects.toThrow(Error), cluster.sleep("30s")]);
    await draw(others);
    cluster.repair();
    await cluster.sleep("60s");
    await draw(nodes);
    await cluster.kill(name);
    await cluster.sleep("30s");
    await draw(others);
    expect(new Set(numbers).size).toBe(10);
  });
});

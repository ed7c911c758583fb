/** Members with a database and different cluster names that are already ready when they meet. */
import type { HearsayNode } from "hearsay";
import { expect, test } from "vitest";
import { VirtualCluster, VirtualDatabase } from "../../../../../simulator/src/index.ts";

const SHOP = { cluster: "shop" };

/** Starts an application and an agent apart, each with the same job, and lets the agent join. */
async function meet(names: string[], appOptions: object, agentOptions: object) {
  const cluster = new VirtualCluster({ seed: 1 });
  const database = new VirtualDatabase(cluster);
  const runners = new Set<string>();
  const troubles: string[] = [];
  const program = (node: HearsayNode): void => {
    node.on("trouble", ({ error }) => void troubles.push(`${node.name}: ${error.message}`));
    node.single("job", async ({ signal }) => {
      runners.add(node.name);
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      runners.delete(node.name);
    });
  };
  const app = await cluster.form(names, { database, ...appOptions }, program);
  const [agent] = await cluster.form(["agent"], { database, ...agentOptions }, program);
  await cluster.until(() => runners.size === 2);
  await cluster.run(() => agent.join("a"));
  await cluster.sleep("15s");
  return { cluster, app, agent, runners, troubles };
}

test.for([
  { names: ["a"], app: SHOP, agent: {} },
  { names: ["a", "b"], app: SHOP, agent: {} },
  { names: ["a", "b"], app: {}, agent: SHOP },
])("only one cluster name runs jobs, locks and ticks in a partition: %j", async (row) => {
  const { cluster, app, agent, runners, troubles } = await meet(row.names, row.app, row.agent);
  expect(runners.size).toBe(1);
  cluster.partition(row.names, ["agent"]);
  await cluster.sleep("15s");
  const won: string[] = [];
  await cluster.run(async () => {
    for (const node of [agent, app[0]!]) {
      const note = (what: string) => (result: unknown) => {
        if (result !== false) won.push(`${node.name} ${what}`);
      };
      void node.acquireLock("migration").then(note("lock"));
      void node.ring("ticks").once("noon").then(note("tick"));
    }
    await cluster.sleep("2m");
  });
  expect(won.toSorted()).toEqual(["a lock", "a tick"]);
  expect([runners.size, runners.has("agent")]).toEqual([1, false]);
  const refusals = troubles.filter((text) => text.includes("takes no lease"));
  expect(new Set(refusals.map((text) => text.split(":")[0]))).toEqual(new Set(["agent"]));
  for (const part of ['"shop"', "no cluster name", "--cluster"])
    expect(refusals[0]).toContain(part);
});

test("a starting agent with a name aborts no lock of a single instance without one", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const database = new VirtualDatabase(cluster);
  await cluster.run(async () => {
    const [app] = await cluster.form(["a"], { database }, (node) => node.on("trouble", () => {}));
    const lock = await app.acquireLock("migration");
    for (let i = 0; i < 5; i++) {
      const agent = await cluster.launch({ name: `agent-${i}`, database, seeds: ["a"], ...SHOP });
      await expect(agent.ready()).rejects.toMatchObject({ code: "ERR_OPTION" });
      await cluster.sleep("1300ms");
    }
    expect(lock.signal.aborted).toBe(false);
  });
});

test("an outnumbered node continues when the other member has left", async () => {
  const { cluster, agent, runners } = await meet(["a"], {}, SHOP);
  await cluster.run(() => agent.close());
  await cluster.sleep("15s");
  expect([...runners]).toEqual(["a"]);
});

test("an outnumbered node waits for a crashed member until forceLeave", async () => {
  const { cluster, app, runners } = await meet(["a"], {}, SHOP);
  await cluster.kill("agent");
  runners.delete("agent");
  await cluster.sleep("1m");
  expect([...runners]).toEqual([]);
  await cluster.run(() => app[0]!.forceLeave("agent"));
  await cluster.sleep("15s");
  expect([...runners]).toEqual(["a"]);
});

/** Which earlier messages a first subscriber receives. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import type { HearsayNode } from "../../../node/node.ts";

async function notify(node: HearsayNode, value: unknown): Promise<void> {
  const topic = node.topic("room");
  await topic.publish(value);
  await topic.close();
}

async function visit(cluster: VirtualCluster, node: HearsayNode, history = true, say?: unknown) {
  const topic = node.topic("room", { history });
  const values: unknown[] = [];
  topic.subscribe(({ value }) => values.push(value));
  if (say !== undefined) await topic.publish(say);
  await cluster.sleep("2s");
  await topic.close();
  return values;
}

test("the history is the same on a publisher as on another node", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const nodes = await cluster.form(["a", "b", "c"]);
    for (const node of nodes.slice(0, 2)) await notify(node, node.name);
    for (const node of nodes) expect((await visit(cluster, node)).toSorted()).toEqual(["a", "b"]);
  });
});

test.for([1, 2])(
  "among %i nodes, a node gets each own message once, and in order",
  async (size) => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [node] = (await cluster.form(["a", "b"].slice(0, size))) as [HearsayNode];
      for (const first of [0, 2, 4]) {
        await notify(node, first);
        expect(await visit(cluster, node, true, first + 1)).toEqual([first, first + 1]);
      }
      await notify(node, "old");
      expect(await visit(cluster, node, false, "new")).toEqual(["new"]);
    });
  },
);

test.for(["20s", "5m", "1h"] as const)(
  "history: false replays at most a second after a partition of %s",
  async (time) => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(
      async () => {
        const [a, b] = await cluster.form(
          ["a", "b"],
          {},
          (node) => void node.on("trouble", () => {}),
        );
        const topic = b!.topic("room", { history: false });
        for (let ms = 5000; ms > 0; ms -= 100)
          await topic.publish(ms).then(() => cluster.sleep(100));
        cluster.partition(["a"], ["b"]);
        const ages: number[] = [];
        a!.topic<number>("room", { history: false }).subscribe(({ value }) => ages.push(value));
        await topic.publish(0);
        await cluster.sleep(time);
        cluster.repair();
        await cluster.until(() => ages.includes(0), { within: "5m" });
        expect(ages[0]).toBeLessThanOrEqual(1000);
      },
      { within: "2h" },
    );
  },
);

test.for([2, 16])(
  "history: false replays nothing that has waited in a connection: %i nodes",
  async (size) => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const names = Array.from({ length: size }, (_, i) => `n${i}`);
      const nodes = await cluster.form(names, {}, (node) => void node.on("trouble", () => {}));
      const [first, ...others] = nodes as [HearsayNode, ...HearsayNode[]];
      const listen = (node: HearsayNode): unknown[] => {
        const values: unknown[] = [];
        node.topic("room", { history: false }).subscribe(({ value }) => values.push(value));
        return values;
      };
      others.forEach(listen);
      await Promise.all(others.map((node) => node.topic("room").ready()));
      await first.topic("room").publish("opens the connections");
      await cluster.sleep("1s");
      cluster.partition(names.slice(0, 1), names.slice(1));
      await first.topic("room").publish("old");
      await cluster.sleep("3s");
      for (const node of others) await node.topic("room").close();
      const got = others.map(listen);
      await first.topic("room").publish("new");
      cluster.repair();
      await cluster.until(() => got.every((values) => values.includes("new")), { within: "2m" });
      expect(got).toEqual(others.map(() => ["new"]));
    });
  },
);

test.for([true, false])(
  "history: false replays nothing that has waited for a paused subscriber (history: %s)",
  async (history) => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const got: unknown[][] = [[], [], []];
      const [a] = await cluster.form(["a"]);
      const b = await cluster.launch({ name: "b", seeds: [a!.address] }, (node, platform) => {
        node.subscribe("room", ({ value }) => got[0]!.push(value), { history });
        platform.setTimeout(() => {
          node.subscribe("room", ({ value }) => got[1]!.push(value), { history: false });
          node.topic("room", { history: false }).subscribe(({ value }) => got[2]!.push(value));
        }, 5010);
      });
      await cluster.sleep("4s");
      await a!.publish("room", "first");
      await cluster.sleep("1s");
      cluster.pause(b, "3s");
      await cluster.sleep(100);
      await a!.publish("room", "old");
      await cluster.sleep("3s");
      await a!.publish("room", "new");
      await cluster.sleep("1s");
      expect(got).toEqual([["first", "old", "new"], ["new"], ["new"]]);
    });
  },
);

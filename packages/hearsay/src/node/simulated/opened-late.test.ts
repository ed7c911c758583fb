/** What a program opens while its node stops, or after that: it is told so, and waits for nothing. */
import { expect, test } from "vitest";
import type { HearsayNode } from "../node.ts";
import { VirtualCluster } from "../../../../simulator/src/programs/virtual-cluster.ts";

/** Everything that a program can open by a name, and what it does with it. */
const USES: Readonly<Record<string, (node: HearsayNode, name: string) => Promise<unknown>>> = {
  "writes a map": (node, name) => node.map(name).set("key", 1),
  "waits for a map": (node, name) => node.map(name).ready(),
  "writes a set": (node, name) => node.set(name).add("element"),
  counts: (node, name) => node.counter(name).add(1),
  publishes: (node, name) => node.topic(name).publish(1),
  "waits for a topic": (node, name) => node.topic(name).ready(),
  "waits for an aggregate": (node, name) => node.aggregate(name, () => 1).next(),
  "waits for a ring": (node, name) => node.ring(name).ready(),
  "asks an owner": (node, name) => node.request(name, "key"),
  "asks a member": (node, name) => node.requestTo("b", name),
  "sets state": async (node, name) => node.state.set(name, 1),
};

async function outcomeOf(use: Promise<unknown>): Promise<unknown> {
  return use.then(
    () => "done",
    ({ code, message }) => `${code}: ${message}`,
  );
}

test.each(Object.entries(USES))(
  "after its node was stopped, a program that %s hears so",
  async (_, use) => {
    const cluster = new VirtualCluster({ seed: 3 });
    await cluster.run(async () => {
      const [a] = await cluster.form(["a", "b"], { preset: "local" });
      await a.stop();
      expect(await outcomeOf(use(a, "late"))).toMatch(/^ERR_STATE: .*stopped$/u);
    });
  },
);

test("after its node was stopped, a program's iterators end, and its jobs do not run", async () => {
  const cluster = new VirtualCluster({ seed: 4 });
  await cluster.run(async () => {
    const [a] = await cluster.form(["a", "b"], { preset: "local" });
    await a.stop();
    const iterators = [
      a.events(),
      a.state.changes(),
      a.map("late").changes(),
      a.topic("late").messages(),
      a.aggregate("late", () => 1).results(),
      a.ring("late").changes(),
    ];
    for (const iterator of iterators) expect((await iterator.next()).done).toBe(true);
    let runs = 0;
    const job = a.single("late", () => void runs++);
    await job.stop();
    expect(runs).toBe(0);
  });
});

test("while its node stops, a program can write what it has just opened, or is told why not", async () => {
  const cluster = new VirtualCluster({ seed: 5 });
  await cluster.run(async () => {
    const maps = { snapshots: "data" } as const;
    const [a] = await cluster.form(["a", "b"], { preset: "local", maps });
    cluster.disk(a).delayMs = 20;
    await a.map("early").set("key", 1);
    await a.counter("early sum").add(1);
    const stopped = { yet: false };
    const stop = a.stop().then(() => (stopped.yet = true));
    const outcomes = new Set<unknown>();
    for (let i = 0; !stopped.yet; i++) {
      outcomes.add(await outcomeOf(a.counter(`late ${i}`).add(1)));
      await cluster.sleep(4);
    }
    await stop;
    expect([...outcomes]).toEqual(["done", "ERR_STATE: the node is stopping"]);
  });
});

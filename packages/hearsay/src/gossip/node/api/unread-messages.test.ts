import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import type { Topic } from "../../topic/api/topic.ts";

function read(topic: Topic): unknown[] {
  const got: unknown[] = [];
  topic.subscribe(({ origin, value }) => got.push(`${origin}: ${value}`));
  return got;
}

/** Starts a node after "old" was published on two topics, and lets it fetch the log. */
async function joinLate(cluster: VirtualCluster, protocol: "plumtree" | "pushpull" = "plumtree") {
  const create = (name: string) => cluster.createGossip({ name, seeds: ["a"], protocol });
  const [a, late] = [create("a"), create("late")];
  await a.start();
  for (const name of ["news", "sport"]) await a.topic(name).publish(`old ${name}`);
  await cluster.sleep("2s");
  await late.start();
  await late.ready();
  await cluster.sleep("10s");
  const publish = async (value: string): Promise<void> => {
    await a.topic("news").publish(value);
    await cluster.sleep("3s");
  };
  return { late, publish };
}

test.for(["plumtree", "pushpull"] as const)(
  "a gossip topic that is opened after start() gets its history: %s",
  (protocol) => {
    const cluster = new VirtualCluster({ seed: 5 });
    return cluster.run(async () => {
      const { late, publish } = await joinLate(cluster, protocol);
      await publish("unopened");
      const [news, sport] = [late.topic("news"), late.topic("sport", { history: false })].map(read);
      await publish("new");
      expect([news, sport]).toEqual([["a: old news", "a: unopened", "a: new"], []]);
    });
  },
);

test("a topic that is opened again gets only the messages that it has not had", () => {
  const cluster = new VirtualCluster({ seed: 5 });
  return cluster.run(async () => {
    const { late, publish } = await joinLate(cluster);
    const first = read(late.topic("news"));
    await publish("open");
    await late.topic("news").close();
    await publish("closed");
    const second = read(late.topic("news"));
    await cluster.sleep("3s");
    expect([first, second]).toEqual([["a: old news", "a: open"], ["a: closed"]]);
  });
});

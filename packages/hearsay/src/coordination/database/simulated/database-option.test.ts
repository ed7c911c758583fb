import { expect, test } from "vitest";
import type { HearsayNode, NodeOptions } from "../../../entry/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

async function formed() {
  const cluster = new VirtualCluster({ seed: 1 });
  const database = new VirtualDatabase(cluster);
  const [a, b] = await cluster.form(["a", "b"], { database });
  return { cluster, database, a, b };
}

function policiesOf(node: HearsayNode): Record<string, unknown> {
  return Object.fromEntries(node.rings().map(({ name, policy }) => [name, policy]));
}

test("the database finds the members, and is the default policy of jobs, locks and rings", async () => {
  const { cluster, a } = await formed();
  expect(a.hasDatabase).toBe(true);
  expect(a.describe()).toContain("finds others by the virtual database");
  a.single("job", () => {});
  a.ring("cron");
  a.ring("explicit", { policy: "majority" });
  a.ring("hearsay.maps");
  expect(await cluster.run(() => a.lock("invoices", () => "held"))).toBe("held");
  expect(policiesOf(a)).toEqual({
    job: "arbiter",
    cron: "arbiter",
    "hearsay.locks": "arbiter",
    explicit: "majority",
    "hearsay.maps": "all",
  });
});

test("seeds replace the discovery of the database", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const database = new VirtualDatabase(cluster);
  await cluster.form(["a", "b"], { database, seeds: ["a"] });
  expect(database.calls["discovery.find"]).toBe(0);
});

test("a connection string is refused without its password", async () => {
  const options = { name: "a", database: "postgres://me:hunter2@db" } as unknown as NodeOptions;
  const launch = async () => new VirtualCluster({ seed: 1 }).launch(options);
  await expect(launch).rejects.toThrow(/^database: expected .*postgres\(pool\).* type string$/u);
});

test.each(["isDown", "isPaused"] as const)(
  "while the database %s, all that is in memory continues, and close() keeps its time",
  async (fault) => {
    const { cluster, database, a, b } = await formed();
    const received: unknown[] = [];
    b.topic("news").subscribe((message) => void received.push(message));
    for (const node of [a, b]) {
      node.handle("echo", (key: string) => key);
      node.single("job", () => {});
    }
    const [mapA, mapB] = [
      a.map<number>("m", { policy: "all" }),
      b.map<number>("m", { policy: "all" }),
    ];
    await cluster.run(() => Promise.all([mapA.ready(), mapB.ready(), a.ring("cron").ready()]));
    database[fault] = true;
    await cluster.sleep("30s");

    const tick = a.ring("cron").once("x");
    const work = async (): Promise<void> => {
      await a.topic("news").publish("hello");
      await a.request("echo", "key", "value");
      expect(await mapA.add("invoice")).toBe(1);
    };
    await cluster.run(work, { within: "5s" });
    await cluster.until(() => received.length === 1 && mapB.get("invoice") === 1, { within: "1s" });
    expect(
      a
        .members()
        .map(({ name }) => name)
        .toSorted(),
    ).toEqual(["a", "b"]);
    await cluster.run(() => a.close(), { within: "8s" });
    expect(await tick).toBe(false);
  },
);

/** A wrong list of seeds has merged two environments, which get their own cluster names again. */
import { once } from "node:events";
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { Service } from "./test/service.ts";

const SIDES = { dev: ["dev0", "dev1", "dev2"], test: ["test0", "test1", "test2", "test3"] };
const sideOf = (name: string) => name.slice(0, -1) as keyof typeof SIDES;

test.for([
  ["one side first", [...SIDES.dev, ...SIDES.test]],
  ["in turns", ["dev0", "test0", "dev1", "test1", "dev2", "test2", "test3"]],
] as const)("after restarts with %s, each side runs the job once", async ([, order]) => {
  const cluster = new VirtualCluster({ seed: 1 });
  const runners = new Set<string>();
  const start = (name: string, options: object) =>
    cluster.launch({ name, ...options }, (node) => {
      node.on("trouble", () => {});
      node.single("job", async ({ signal }) => {
        runners.add(name);
        await once(signal, "abort");
        runners.delete(name);
      });
    });
  await cluster.run(
    async () => {
      await Promise.all(order.map((name) => start(name, { seeds: SIDES.test.slice(0, 3) })));
      await cluster.sleep("20s");
      for (const name of order) {
        await cluster.node(name).close();
        await cluster.sleep("2s");
        await start(name, { seeds: SIDES[sideOf(name)], cluster: sideOf(name) });
        await cluster.sleep("20s");
      }
      await cluster.sleep("1m");
      expect([...runners].map(sideOf).toSorted()).toEqual(["dev", "test"]);
    },
    { within: "10m" },
  );
  await cluster.close();
});

test("a forgotten voter counts as removed when another cluster has its address", async () => {
  await Service.run({ finding: "seeds", size: 2, cluster: "one" }, async (service) => {
    await service.loseHost(0);
    await service.watch(60);
    await service.start(0, { isIdle: true, cluster: "two" });
    expect((await service.watch(30)).idleS).toBeLessThan(15);
    expect(service.messagesOf("ERR_MEMORY_LOST")[0]).toContain("another cluster");
  });
});

/** Calls at the moment when a map becomes ready. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

test.for([-3_600_000, 3_600_000])(
  "a token that was set before ready() is taken once (%i ms off)",
  async (offMs) => {
    const cluster = new VirtualCluster({ seed: 2 });
    const nodes = await cluster.form(["a", "b", "c"]);
    await cluster.run(async () => {
      const maps = nodes.map((node) => node.map<number>("x", { policy: "majority" }));
      await Promise.all(maps.map((map) => map.ready()));
      await maps[0]!.add("n");
      await cluster.sleep("5s");
      const takes: Promise<unknown>[] = [];
      for (const map of maps)
        map.watch(({ type, key }) => void (type === "set" && takes.push(map.take(key))));
      const late = cluster.createNode({ name: "late", seeds: ["a"] });
      late.on("trouble", () => {});
      const map = late.map("x", { policy: "majority" });
      cluster.stepClock("late", offMs);
      await late.start();
      await map.set("token", 7);
      await cluster.sleep("5s");
      expect((await Promise.all(takes)).filter((value) => value === 7)).toEqual([7]);
    });
  },
);

test("a replica that is not ready yet confirms the deletion of a missing element", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const nodes = await cluster.form(["a", "b", "c"]);
  await cluster.run(async () => {
    const sets = nodes.slice(0, 2).map((node) => node.set("s"));
    await sets[1]!.ready();
    const result = await sets[1]!.delete("missing", { copies: "all" });
    expect(result).toEqual({ copies: 1, unconfirmed: [] });
  });
});

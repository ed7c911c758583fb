/** A cluster with seeds upgrades node by node, and its ring continues. */
import { HearsayNode } from "hearsay";
import { resolveNodeOptions } from "hearsay/internal";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();
const numbers = (node: HearsayNode) => node.map<number>("numbers", { policy: "majority" });

test.for([
  { how: "the only seed is upgraded last", seeds: ["a"], order: "cba" },
  { how: "two seeds are upgraded first", seeds: ["a", "b"], order: "abc" },
])("no number is given twice if $how", async ({ seeds, order }) => {
  const upgraded = new Set<string>();
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) =>
      upgraded.has(options.name!)
        ? new HearsayNode(resolveNodeOptions(options), ports)
        : makeOld(options, ports),
  });
  await cluster.run(async () => {
    const [first] = await cluster.form(["a", "b", "c"], { seeds }, (node) => void numbers(node));
    const given = [await numbers(first).add("next", 1)];
    for (const name of order) {
      await cluster.sleep("10s");
      await cluster.node(name).close();
      upgraded.add(name);
      given.push(await numbers(await cluster.restart(name)).add("next", 1));
    }
    expect(given).toEqual([1, 2, 3, 4]);
  });
});

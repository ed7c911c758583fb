/** Nodes of earlier versions name the same owners as a draining node, although 0.4.1 does not know that members can drain. */
import { HearsayNode } from "hearsay";
import { resolveNodeOptions } from "hearsay/runtime";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { nodesOf } from "./simulated.mjs";

const builds = { "0.4.1": await nodesOf("0.4.1"), "0.5": await nodesOf("0.5") };
const KEYS = Array.from({ length: 30 }, (_, i) => `key-${i}`);

test.each([
  ["0.4.1", "all", ["new", "old"]],
  ["0.5", "all", ["old"]],
  ["0.5", "majority", ["old"]],
] as const)("a node of %s names the same owners under %s", async (version, policy, owners) => {
  const drains: (() => void)[] = [];
  const cluster = new VirtualCluster({
    makeNode(options, ports) {
      if (options.name === "old") return builds[version](options, ports);
      return new HearsayNode(resolveNodeOptions(options), {
        ...ports,
        onSignal: (_close, _isByDefault, node) => (drains.push(node!.drain), () => {}),
      });
    },
  });
  const nodes = await cluster.form(["new", "old"], { closeOnSignals: true });
  const rings = nodes.map((node) => node.ring("shards", { policy }));
  await cluster.sleep("5s");
  drains[0]!();
  await cluster.sleep("3s");
  const [ours, theirs] = rings.map((ring) => KEYS.map((key) => ring.owner(key)));
  expect([ours, new Set(ours)]).toEqual([theirs, new Set(owners)]);
});

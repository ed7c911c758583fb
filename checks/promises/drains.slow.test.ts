/** Nodes of the previous release and today's name the same owners while a member drains or is degraded. */
import { HearsayNode } from "hearsay";
import { resolveNodeOptions } from "hearsay/internal";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { afflict } from "../../packages/simulator/src/test/half-broken.ts";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();
const KEYS = Array.from({ length: 30 }, (_, i) => `key-${i}`);

test.each(["all", "majority"] as const)("both avoid a draining node under %s", async (policy) => {
  const drains: (() => void)[] = [];
  const cluster = new VirtualCluster({
    makeNode(options, ports) {
      if (options.name === "old") return makeOld(options, ports);
      return new HearsayNode(resolveNodeOptions(options), {
        ...ports,
        onSignal: (node) => (drains.push(node.drain), () => {}),
      });
    },
  });
  const nodes = await cluster.form(["new", "old"], { closeOnSignals: true });
  const rings = nodes.map((node) => node.ring("shards", { policy }));
  await cluster.sleep("5s");
  drains[0]!();
  await cluster.sleep("3s");
  const [ours, theirs] = rings.map((ring) => KEYS.map((key) => ring.owner(key)));
  expect([ours, new Set(ours)]).toEqual([theirs, new Set(["old"])]);
});

test.each([
  ["old", "new"],
  ["new", "old"],
])("both avoid a degraded %s node", async (sick, healthy) => {
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) => (options.name === "old" ? makeOld(options, ports) : undefined),
  });
  const nodes = await cluster.form(["new", "old"], {}, (node) => {
    node.on("trouble", () => {});
    node.ring("shards");
  });
  const owners = () =>
    new Set(nodes.flatMap((node) => KEYS.map((key) => node.ring("shards").owner(key))));
  await cluster.sleep("5s");
  expect(owners()).toEqual(new Set([sick, healthy]));
  afflict(cluster, "blocked", sick, []);
  await cluster.sleep("90s");
  expect(owners()).toEqual(new Set([healthy]));
});

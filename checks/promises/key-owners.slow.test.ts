/** The previous release does not declare its rings, and must keep its keys. */
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();
const KEYS = Array.from({ length: 200 }, (_, i) => `key-${i}`);

test("no key has two owners in a mixed cluster, with and without an idle member", async () => {
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) => (options.name === "old" ? makeOld(options, ports) : undefined),
  });
  const nodes = await cluster.form(["old", "a", "b"], {}, (node) => void node.ring("shards"));
  const owners = () =>
    new Set(KEYS.map((key) => nodes.filter((node) => node.ring("shards").isMine(key)).length));
  await cluster.sleep("5s");
  expect(owners()).toEqual(new Set([1]));
  const changes: unknown[] = [];
  nodes[1].ring("shards").watch((change) => changes.push(change));
  await cluster.launch({ name: "agent", seeds: ["a"] });
  await cluster.sleep("5s");
  // The old node still assigns some of its keys to the agent.
  expect(Math.max(...owners())).toBe(1);
  expect(nodes[1].ring("shards").members).toEqual(["a", "b", "old"]);
  expect(changes).toEqual([]);
});

/** Which members own the keys of a ring without tags. */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../../hearsay/src/node/node.ts";
import { VirtualCluster } from "../virtual-cluster.ts";

const KEYS = Array.from({ length: 200 }, (_, i) => `key-${i}`);

/** Three workers that have the ring open. */
function withWorkers(act: (cluster: VirtualCluster, workers: HearsayNode[]) => Promise<void>) {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const workers = await cluster.form(["a", "b", "c"], {}, (node) => void node.ring("shards"));
    await act(cluster, workers);
  });
}

const membersAt = (nodes: HearsayNode[]) => nodes.map((node) => node.ring("shards").members.join());
const ownersOf = (nodes: HearsayNode[]) =>
  new Set(KEYS.map((key) => nodes.filter((node) => node.ring("shards").isMine(key)).length));

test("a member with neither the ring nor its handler owns no keys", () =>
  withWorkers(async (cluster, workers) => {
    const agent = await cluster.launch({ name: "agent", seeds: ["a"] });
    await cluster.sleep("2s");
    expect(ownersOf(workers)).toEqual(new Set([1]));
    const owners = (ring: { owner(key: string): string }) => KEYS.map((key) => ring.owner(key));
    expect(owners(agent.openRings.named("shards"))).toEqual(owners(workers[0]!.ring("shards")));
    expect(agent.openRings.named("other").members).toEqual(["a", "agent", "b", "c"]);
  }));

test("a member owns keys from when it opens the ring until it closes it", () =>
  withWorkers(async (cluster, workers) => {
    const changes: string[] = [];
    const late = await cluster.launch({ name: "d", seeds: ["a"] });
    await cluster.sleep("2s");
    workers[0]!.ring("shards").watch(({ joined, left }) => changes.push(`+${joined} -${left}`));
    const ring = late.ring("shards");
    await cluster.sleep("1s");
    expect(ownersOf([...workers, late])).toEqual(new Set([1]));
    ring.close();
    await cluster.sleep("1s");
    expect(ownersOf(workers)).toEqual(new Set([1]));
    expect(changes).toEqual(["+d -", "+ -d"]);
  }));

test("a member with only the handler owns keys, and gets their requests at once", () =>
  withWorkers(async (cluster, workers) => {
    const server = await cluster.launch({ name: "d", seeds: ["a"] });
    await cluster.sleep("2s");
    const remove = server.handle("shards", () => "d");
    expect(await workers[0]!.request("shards", "key", 0)).toBe("d");
    await cluster.sleep("1s");
    expect(membersAt(workers)).toEqual(Array(3).fill("a,b,c,d"));
    remove();
    await cluster.sleep("1s");
    expect(membersAt(workers)).toEqual(Array(3).fill("a,b,c"));
  }));

test("a member that restarts without the ring owns no keys", () =>
  withWorkers(async (cluster, workers) => {
    await cluster.kill("c");
    await cluster.launch({ name: "c", seeds: ["a"] });
    await cluster.sleep("10s");
    expect(ownersOf(workers.slice(0, 2))).toEqual(new Set([1]));
  }));

test("with tags, a member owns keys without the ring", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const tags = { role: "worker" };
    await cluster.form(["a", "b"], { tags });
    const router = await cluster.launch({ name: "router", seeds: ["a"] });
    router.ring("untagged");
    const ring = router.ring("shards", { tags });
    await cluster.sleep("2s");
    expect(ring.members).toEqual(["a", "b"]);
  });
});

/** Which members own the keys of a ring without tags. */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { between } from "../../../../../simulator/src/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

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

test.for([1, 3])("a joining member whose TCP fails never owns keys: %i workers", async (count) => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const names = ["a", "b", "c"].slice(0, count);
    const workers = await cluster.form(names, {}, (node) => void node.ring("shards"));
    await cluster.sleep("1s");
    const changes: unknown[] = [];
    for (const node of workers) node.ring("shards").watch((change) => changes.push(change));
    workers[0]!.on("join", () => cluster.links.block("tcp", between(["agent"], names)));
    await cluster.launch({ name: "agent", seeds: ["a"] });
    await cluster.sleep("20s");
    expect(workers[0]!.member("agent")?.state).toBe("alive");
    expect([changes, ownersOf(workers)]).toEqual([[], new Set([1])]);
  });
});

test("a late declaration leaves no key without an owner", () =>
  withWorkers(async (cluster, workers) => {
    const late = await cluster.launch({ name: "d", seeds: ["a"] });
    await cluster.sleep("2s");
    cluster.links.block("tcp", between(["d"], ["a", "b", "c"]));
    late.ring("shards");
    await cluster.sleep("3s");
    expect(ownersOf([...workers, late])).toEqual(new Set([1, 2]));
    cluster.links.unblock("tcp", between(["d"], ["a", "b", "c"]));
    await cluster.sleep("30s");
    expect(ownersOf([...workers, late])).toEqual(new Set([1]));
  }));

test("a starting worker gets its requests at once, and never owns all keys", () =>
  withWorkers(async (cluster, workers) => {
    const worker = await cluster.launch({ name: "d", seeds: ["a"] }, (node) => {
      node.handle("shards", () => "d");
    });
    const ring = worker.ring("shards");
    await ring.ready();
    const lists = new Set([ring.members.join()]);
    ring.watch(() => lists.add(ring.members.join()));
    await cluster.until(() => workers[0]!.member("d") !== undefined);
    expect(await workers[0]!.request("shards", "key", 0)).toBe("d");
    await cluster.sleep("2s");
    expect(lists).toEqual(new Set(["a,b,c,d"]));
  }));

test("the first member that opens a ring takes all its keys", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const [first] = await cluster.form(["a", "b", "c"]);
  const left: string[] = [];
  first.ring("shards").watch((change) => left.push(...change.left));
  await cluster.sleep("1s");
  expect([first.ring("shards").members, left]).toEqual([["a"], ["b", "c"]]);
});

test("no key moves if all members open a ring at once", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const nodes = await cluster.form(["a", "b", "c", "d"]);
  const changes: unknown[] = [];
  for (const node of nodes) node.ring("shards").watch((change) => changes.push(change));
  await cluster.sleep("2s");
  expect(changes).toEqual([]);
});

test("a worker that starts beside a member without TCP soon leaves it out", () =>
  withWorkers(async (cluster, workers) => {
    await cluster.launch({ name: "agent", seeds: ["a"] });
    const late = await cluster.launch({ name: "d", seeds: ["a"] }, (node) => {
      cluster.links.block("tcp", between(["agent"], ["a", "b", "c", "d"]));
      node.ring("shards");
    });
    await cluster.sleep("2s");
    expect(membersAt([...workers, late])).toEqual(Array(4).fill("a,b,c,d"));
  }));

import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";

test("a ring is iterated by its changes", async () => {
  const cluster = new VirtualCluster();
  const ring = (await cluster.launch({ name: "a" })).ring("work");
  await cluster.run(() => ring.ready());
  const changes = ring[Symbol.asyncIterator]();
  await cluster.launch({ name: "b", seeds: ["a"] }, (node) => node.ring("work"));
  expect((await cluster.run(() => changes.next())).value).toMatchObject({ joined: ["b"] });
});

test("the order of tags does not make another ring", () => {
  const node = new VirtualCluster().createNode({ name: "a" });
  const ring = node.ring("work", { tags: { role: "web", zone: "1" } });
  expect(node.ring("work", { tags: { zone: "1", role: "web" } })).toBe(ring);
});

test("a ring that the agent borrows closes with its last user", () => {
  const { openRings } = new VirtualCluster().createNode({ name: "a" });
  const [first, second] = [openRings.acquire("work", {}), openRings.acquire("work", {})];
  openRings.release(first);
  expect(openRings.find("work")).toBe(second);
  openRings.release(second);
  expect(openRings.find("work")).toBeUndefined();
});

test("a node that is cut off acts as long as leaseMs has said, and then once ends by its time or signal", async () => {
  const cluster = new VirtualCluster();
  const [a, b, c] = await cluster.form(["a", "b", "c"], {}, (node) =>
    node.ring("work", { policy: "majority" }),
  );
  const ring = c.ring("work");
  await cluster.until(() => ring.leaseMs > 0);
  cluster.partition([a, b], [c]);
  await cluster.sleep(10);
  const { leaseMs } = ring;
  await cluster.sleep(Math.floor(leaseMs) - 1);
  expect(["a", "b", "c"]).toContain(ring.owner("key"));
  await cluster.sleep(2);
  expect(() => ring.owner("key")).toThrow("has no owner here");
  expect(ring.leaseMs).toBe(0);
  expect(await cluster.run(() => ring.once("monday", { ttlMs: 1000 }))).toBe(false);
  const wait = new AbortController();
  cluster.setTimeout(() => wait.abort(new Error("enough")), 100);
  await expect(cluster.run(() => ring.once("tuesday", { signal: wait.signal }))).rejects.toThrow(
    "enough",
  );
});
